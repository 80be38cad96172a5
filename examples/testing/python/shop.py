"""Bug 1: the producer retries without idempotence."""

import os

from confluent_kafka import KafkaException, Producer

from settings import FIXED


class Shop:
    def __init__(self, servers):
        self.producer = Producer({"bootstrap.servers": servers, "client.id": "shop", "enable.idempotence": FIXED})

    def place(self, order):
        errors = []
        self.producer.produce("orders", order, on_delivery=lambda error, _: errors.append(error))
        self.producer.flush()
        if errors[0]:
            raise KafkaException(errors[0])


if __name__ == "__main__":
    shop = Shop(os.environ["KAFKA_BOOTSTRAP_SERVERS"])
    for number in range(1, 41):
        shop.place(f"o-{number}")
