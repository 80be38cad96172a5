from collections.abc import Sequence

from ._cluster import REQUEST_TIMEOUT, Cluster
from ._delivery import Acknowledgement, Delivery
from ._errors import AttemptError, of_partition
from ._records import TopicPartition, decode
from .v1 import queue_pb2

_MAX_REASON_CHARS = 1024
_TYPES = {
    "accept": queue_pb2.ACKNOWLEDGE_TYPE_ACCEPT,
    "release": queue_pb2.ACKNOWLEDGE_TYPE_RELEASE,
    "reject": queue_pb2.ACKNOWLEDGE_TYPE_REJECT,
    "renew": queue_pb2.ACKNOWLEDGE_TYPE_RENEW,
}


class QueueCalls:
    """Sends each request of a queue once, and moves to another broker after a retriable error. Thread-safe."""

    def __init__(self, cluster: Cluster, group: str, topic: str, start: "queue_pb2.QueueStart") -> None:
        self.lock_duration = 30.0
        self._cluster = cluster
        self._group = group
        self._topic = topic
        self._start = start
        # Discovers the other brokers.
        cluster.watch([topic])

    def receive(self, max_records: int, wait: float) -> list[Delivery]:
        """Raises AttemptError."""
        request = queue_pb2.ReceiveRequest(
            group=self._group, topic=self._topic, start=self._start, max_records=max_records, wait_ms=int(wait * 1000)
        )
        call = self._cluster.start(request, queue_pb2.ReceiveResponse, timeout=wait + REQUEST_TIMEOUT)
        response = self._cluster.finish(call)
        lock = self.lock_duration = response.lock_ms / 1000 or self.lock_duration
        return [
            Delivery(
                decode(TopicPartition(self._topic, each.partition), each.record), each.delivery_count, each.receipt, lock
            )
            for each in response.deliveries
        ]

    def acknowledge(self, acknowledgements: Sequence[Acknowledgement]) -> list[AttemptError | None]:
        """Returns the error of each acknowledgement, which may be that of the whole request."""
        request = queue_pb2.AcknowledgeRequest(group=self._group, acknowledgements=map(_encode, acknowledgements))
        # Leaves time to get past a frozen broker before the locks expire.
        timeout = min(REQUEST_TIMEOUT, max(1.0, self.lock_duration / 6))
        call = self._cluster.start(request, queue_pb2.AcknowledgeResponse, timeout=timeout)
        errors: list[AttemptError | None]
        try:
            response = self._cluster.finish(call)
            self.lock_duration = response.lock_ms / 1000 or self.lock_duration
            errors = [of_partition(result.error) if result.HasField("error") else None for result in response.results]
        except AttemptError as failure:
            errors = [failure] * len(acknowledgements)
        for error in filter(None, errors):
            # An earlier attempt may have taken effect.
            error.definitely_not_written = False
            if error.retriable:
                self._cluster.avoid(call.endpoint)
        return errors


def _encode(acknowledgement: Acknowledgement) -> queue_pb2.Acknowledgement:
    return queue_pb2.Acknowledgement(
        receipt=acknowledgement.receipt,
        type=_TYPES[acknowledgement.type],
        # Protobuf refuses lone surrogates, which the message of an exception may have.
        reason=acknowledgement.reason[:_MAX_REASON_CHARS].encode(errors="replace").decode(),
        delay_ms=None if acknowledgement.delay is None else round(acknowledgement.delay * 1000),
    )
