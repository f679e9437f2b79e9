/** Settings of glibc's allocator for a broker. glibc reads them at the start of a process, so `bin/` repeats them in shell scripts. */

const defaults = {
  // Buffers of frames, fetches and codecs come and go by the megabyte. By default glibc gives each back to the system, and new pages cost
  // more than the copying.
  MALLOC_MMAP_THRESHOLD_: '268435456',
  MALLOC_TRIM_THRESHOLD_: '268435456',
  // `malloc_trim` shortens only the main arena. With arenas of their own, V8's compiler threads keep the memory of their largest job.
  MALLOC_ARENA_MAX: '1',
}

/** Returns them as environment variables. Values in `own` win. */
export function allocatorSettings(own: Readonly<Record<string, string | undefined>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, own[name] || value]))
}
