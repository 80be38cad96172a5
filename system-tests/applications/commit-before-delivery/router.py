"""A service: passes each record of `orders` on to `shipments`, and appends its value to the file BALSA_PROCESSED."""
import os
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer

fixed = "--fixed" in sys.argv
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
processed = open(os.environ.get("BALSA_PROCESSED", os.devnull), "ab", buffering=0)


def delivered(error, _):
    if error:
        sys.exit(f"a shipment was not written: {error}")


def commit():
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        print("the next owner of the partition repeats these orders:", error, file=sys.stderr)


common = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "client.id": "router"}
producer = Producer({**common, "enable.idempotence": True, "linger.ms": 100})
consumer = Consumer({**common, "group.id": "router", "auto.offset.reset": "earliest", "enable.auto.commit": False,
                     "session.timeout.ms": 10000})
consumer.subscribe(["orders"])
while not stop.is_set():
    orders = [m for m in consumer.consume(10, 0.5) if not m.error()]
    for order in orders:
        producer.produce("shipments", key=order.key(), value=b"ship " + order.value(), on_delivery=delivered)
        processed.write(order.value() + b"\n")
    if fixed:
        producer.flush()
    else:
        producer.poll(0)
    if orders:
        commit()
producer.flush()
consumer.close()
