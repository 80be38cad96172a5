"""A service: confirms each record of `orders` to its customer, and appends its value to the file BALSA_PROCESSED."""
import os
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException

stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
processed = open(os.environ.get("BALSA_PROCESSED", os.devnull), "ab", buffering=0)

options = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "group.id": "notifier", "client.id": "notifier",
           "session.timeout.ms": 10000, "enable.auto.offset.store": False, "auto.commit.interval.ms": 1000}
if "--fixed" in sys.argv:
    options["auto.offset.reset"] = "earliest"
consumer = Consumer(options)
consumer.subscribe(["orders"])
while not stop.is_set():
    order = consumer.poll(0.5)
    if order is None or order.error():
        continue
    processed.write(order.value() + b"\n")
    try:
        consumer.store_offsets(order)
    except KafkaException as error:
        print("the next owner of the partition repeats this order:", error, file=sys.stderr)
consumer.close()
