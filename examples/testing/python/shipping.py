"""Bug 4: the consumer commits every 100 records, but not when its partitions are revoked."""

from confluent_kafka import Consumer

from settings import FIXED, consumer_config, messages, process

consumer = Consumer(consumer_config("shipping"))
uncommitted = 0


def commit():
    global uncommitted
    if uncommitted:
        consumer.commit(asynchronous=False)
        uncommitted = 0


def on_revoke(consumer, partitions):
    if FIXED:
        commit()


consumer.subscribe(["orders"], on_revoke=on_revoke)
for message in messages(consumer):
    process(message)
    uncommitted += 1
    if uncommitted == 100:
        commit()
