"""Reads the first record with each login: logins.py CLIENT PLAIN_HOST:PORT TLS_HOST:PORT TOPIC CA_FILE TOKEN. Prints their sizes as JSON."""
import json
import sys
import time

import confluent_kafka
import kafka
from kafka.net.sasl.oauth import AbstractTokenProvider

CLIENT, PLAIN, TLS, TOPIC, CA, TOKEN = sys.argv[1:]


class Token(AbstractTokenProvider):
    def token(self):
        return TOKEN


def kafka_python(address, protocol, mechanism):
    consumer = kafka.KafkaConsumer(
        bootstrap_servers=address, security_protocol=protocol, ssl_cafile=CA, sasl_mechanism=mechanism, sasl_plain_username="alice",
        sasl_plain_password="hush", sasl_oauth_token_provider=Token(), auto_offset_reset="earliest", consumer_timeout_ms=60_000)
    consumer.assign([kafka.TopicPartition(TOPIC, 0)])
    value = next(consumer).value
    consumer.close()
    return len(value)


def librdkafka(address, protocol, mechanism):
    settings = {"bootstrap.servers": address, "security.protocol": protocol, "sasl.mechanism": mechanism, "ssl.ca.location": CA}
    if mechanism == "OAUTHBEARER":
        settings["oauth_cb"] = lambda _: (TOKEN, time.time() + 600)
    else:
        settings.update({"sasl.username": "alice", "sasl.password": "hush"})
    consumer = confluent_kafka.Consumer({**settings, "group.id": "logins", "enable.auto.commit": False})
    consumer.assign([confluent_kafka.TopicPartition(TOPIC, 0, 0)])
    value = consumer.poll(60).value()
    consumer.close()
    return len(value)


print(json.dumps({
    f"{protocol} {mechanism}": globals()[CLIENT](address, protocol, mechanism)
    for address, protocol in [(PLAIN, "SASL_PLAINTEXT"), (TLS, "SASL_SSL")]
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]
}))
