"""What the six services take from their environment."""

import os

FIXED = os.environ.get("FIXED") == "1"


def consumer_config(name):
    return {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "client.id": name,
        "group.id": name,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        # A member learns of a rebalance from a heartbeat, and the default of 3 s would slow the tests.
        "heartbeat.interval.ms": 500,
    }


def messages(consumer):
    while True:
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error():
            raise RuntimeError(message.error())
        yield message


def process(message):
    """Stands for a write to a database: it survives a crash."""
    with open(os.environ["BALSA_PROCESSED"], "ab") as file:
        file.write(message.value() + b"\n")
