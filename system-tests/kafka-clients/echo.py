"""The Python clients of suite.py, which describes their arguments and streams. The name selects the library."""

import sys
import threading


def show(partition, offset, timestamp, key, value, headers):
    text = ",".join(f"{name}={content.decode()}" for name, content in headers or [])
    print(partition, offset, timestamp, key.decode(), value.decode(), text, sep="\t", flush=True)


def feed(send, name):
    """Starts a thread that sends the lines of standard input."""

    def run():
        for line in sys.stdin.buffer:
            key, value = line.rstrip(b"\n").split(b"\t")
            send(key=key, value=value, headers=[("source", name.encode())])

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def confluent(bootstrap, topic, name):
    from confluent_kafka import Consumer, Producer

    options = {"bootstrap.servers": bootstrap, "group.id": name, "auto.offset.reset": "earliest"}
    if name.endswith("kip-848"):
        options["group.protocol"] = "consumer"
    consumer = Consumer(options)
    consumer.subscribe([topic])
    producer = Producer({"bootstrap.servers": bootstrap})
    feeder = feed(lambda **record: producer.produce(topic, **record), name)
    while feeder.is_alive():
        record = consumer.poll(0.2)
        if record is not None and record.error():
            print(record.error(), file=sys.stderr)
        elif record is not None:
            show(record.partition(), record.offset(), record.timestamp()[1], record.key(), record.value(), record.headers())
    producer.flush()
    consumer.close()


def kafka_python(bootstrap, topic, name):
    from kafka import KafkaConsumer, KafkaProducer

    consumer = KafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=name, auto_offset_reset="earliest")
    producer = KafkaProducer(bootstrap_servers=bootstrap)
    feeder = feed(lambda **record: producer.send(topic, **record), name)
    while feeder.is_alive():
        for records in consumer.poll(1000).values():
            for record in records:
                show(record.partition, record.offset, record.timestamp, record.key, record.value, record.headers)
    producer.close()
    consumer.close()


(confluent if "confluent" in sys.argv[3] else kafka_python)(*sys.argv[1:])
