"""Bug 6: the service writes its output and commits its input in two separate steps."""

from confluent_kafka import Consumer, KafkaException, Producer

from settings import FIXED, consumer_config, messages


def on_delivery(error, _):
    if error:
        raise KafkaException(error)


config = consumer_config("invoicing")
options = {"transactional.id": "invoicing"} if FIXED else {"enable.idempotence": True}
producer = Producer({"bootstrap.servers": config["bootstrap.servers"], "client.id": "invoicing", **options})
if FIXED:
    producer.init_transactions()
consumer = Consumer(config)
consumer.subscribe(["orders"])
for message in messages(consumer):
    invoice = b"invoice for " + message.value()
    if FIXED:
        producer.begin_transaction()
        producer.produce("invoices", invoice)
        positions = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata())
        producer.commit_transaction()
    else:
        producer.produce("invoices", invoice, on_delivery=on_delivery)
        producer.flush()
        consumer.commit(message, asynchronous=False)
