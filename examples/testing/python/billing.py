"""Bug 3: the consumer commits a record before it has processed it."""

from confluent_kafka import Consumer

from settings import FIXED, consumer_config, messages, process

consumer = Consumer(consumer_config("billing"))
consumer.subscribe(["orders"])
for message in messages(consumer):
    if FIXED:
        process(message)
        consumer.commit(message, asynchronous=False)
    else:
        consumer.commit(message, asynchronous=False)
        process(message)
