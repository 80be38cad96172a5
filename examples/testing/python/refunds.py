"""Bug 5: the service reports success without looking at the delivery report."""

from confluent_kafka import Producer

from settings import FIXED


class Refunds:
    def __init__(self, servers):
        self.producer = Producer({"bootstrap.servers": servers, "client.id": "refunds", "enable.idempotence": True})

    def refund(self, refund):
        """Returns whether the refund was accepted."""
        errors = []
        self.producer.produce("refunds", refund, on_delivery=lambda error, _: errors.append(error))
        self.producer.flush()
        return errors[0] is None if FIXED else True
