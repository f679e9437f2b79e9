/** The syntax tree of a pipeline's configuration. */
import type { Numeric } from '../../../text/numbers.ts'

/** A position in a file. Line and column count from 1. */
export interface Place {
  readonly file: string
  readonly line: number
  readonly column: number
}

export type SectionType = 'input' | 'filter' | 'output'

/** The value of a setting. Numbers keep their text, because `5.0` and `5` differ in a condition. */
export type Setting =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'number'; readonly value: Numeric; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly Setting[] }
  | { readonly kind: 'hash'; readonly entries: readonly (readonly [string, Setting])[] }
  | { readonly kind: 'plugin'; readonly plugin: PluginNode }

export interface PluginNode {
  readonly kind: 'plugin'
  readonly name: string
  readonly settings: ReadonlyMap<string, Setting>
  readonly place: Place
}
export interface BranchNode {
  readonly kind: 'branch'
  /** `if` and each `else if`, in order. */
  readonly cases: readonly { readonly condition: Condition; readonly body: readonly Statement[] }[]
  readonly otherwise: readonly Statement[]
}
export type Statement = PluginNode | BranchNode

export type Comparison = '==' | '!=' | '<' | '<=' | '>' | '>='
export type Operand =
  | { readonly kind: 'field'; readonly reference: string }
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'number'; readonly value: Numeric }
  | { readonly kind: 'list'; readonly items: readonly Operand[] }
export type Condition =
  | { readonly kind: 'truthy'; readonly of: Operand }
  | { readonly kind: 'compare'; readonly operator: Comparison; readonly left: Operand; readonly right: Operand }
  | { readonly kind: 'match'; readonly isNegative: boolean; readonly left: Operand; readonly pattern: string }
  | { readonly kind: 'in'; readonly isNegative: boolean; readonly item: Operand; readonly list: Operand }
  | { readonly kind: 'not'; readonly of: Condition }
  | { readonly kind: 'and' | 'or' | 'xor' | 'nand'; readonly left: Condition; readonly right: Condition }

export type Pipeline = Readonly<Record<SectionType, readonly Statement[]>>
