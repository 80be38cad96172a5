"""Bug 2: the producer takes the leader's word, with acks=1."""

from confluent_kafka import KafkaException, Producer

from settings import FIXED


class Payments:
    def __init__(self, servers):
        durability = {"acks": "all", "enable.idempotence": True} if FIXED else {"acks": 1}
        self.producer = Producer({"bootstrap.servers": servers, "client.id": "payments", **durability})

    def pay(self, payment):
        errors = []
        self.producer.produce("payments", payment, on_delivery=lambda error, _: errors.append(error))
        self.producer.flush()
        if errors[0]:
            raise KafkaException(errors[0])
