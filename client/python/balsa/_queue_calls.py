import math
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ._cluster import Cluster
from ._delivery import Acknowledgement, Delivery, Start
from ._errors import AttemptError, of_partition
from ._records import TopicPartition, decode
from ._window import MIN_WINDOW, REQUEST_TIMEOUT
from .v1 import queue_pb2

_MAX_RECEIVE_BYTES = 1 << 20
# With shorter locks, a receive takes only that fraction of the transfer window.
_FULL_WINDOW_LOCK = 8.0
_MAX_REASON_BYTES = 1024
_MAX_ACKNOWLEDGEMENTS = 10_000
# Half of the broker's limit, which leaves room for the framing and the other fields.
_MAX_ACKNOWLEDGE_BYTES = 512 << 10
_TYPES = {
    "accept": queue_pb2.ACKNOWLEDGE_TYPE_ACCEPT,
    "release": queue_pb2.ACKNOWLEDGE_TYPE_RELEASE,
    "reject": queue_pb2.ACKNOWLEDGE_TYPE_REJECT,
    "renew": queue_pb2.ACKNOWLEDGE_TYPE_RENEW,
    "return": queue_pb2.ACKNOWLEDGE_TYPE_RETURN,
}


class Received(NamedTuple):
    delivery: Delivery
    run_alone: bool
    # On time.monotonic(). The lock lasts at least its duration from then.
    locked_at: float


class Acknowledged(NamedTuple):
    # Of each acknowledgement, in order; may be that of a whole request.
    errors: list[AttemptError | None]
    # How long the renewed locks last at least, from the start of the call.
    lock_duration: float


class QueueCalls:
    """Sends each request of a queue once, and moves to another broker after a retriable error. Thread-safe."""

    def __init__(self, cluster: Cluster, group: str, topic: str, start: "queue_pb2.QueueStart") -> None:
        self._lock_duration = 30.0
        self._cluster = cluster
        self._group = group
        self._topic = topic
        self._start = start
        self._partitions: list[TopicPartition] = []
        self._leaderless: set[TopicPartition] = set()
        # One element for each receive in flight.
        self._receives: list[None] = []
        # Discovers the other brokers.
        cluster.watch([topic])

    def receive(self, max_records: int, wait: float, concurrent: bool = False) -> list[Received]:
        """A concurrent caller holds other records meanwhile, and so honors run_alone. Raises AttemptError."""
        request = queue_pb2.ReceiveRequest(
            group=self._group,
            topic=self._topic,
            start=self._start,
            max_records=max_records,
            wait_ms=int(wait * 1000),
            concurrent=concurrent,
        )
        self._follow_metadata()
        sent_at = time.monotonic()
        self._receives.append(None)
        try:
            share = min(1, self._lock_duration / _FULL_WINDOW_LOCK) / len(self._receives)
            request.max_bytes = min(math.ceil(share * self._cluster.window("").size), _MAX_RECEIVE_BYTES)
            call = self._cluster.start(request, queue_pb2.ReceiveResponse, "", math.inf, partitions=self._partitions)
            response = self._cluster.finish(call)
        finally:
            self._receives.pop()
        lock = response.lock_ms / 1000
        self._lock_duration = lock or self._lock_duration
        received = []
        for each in response.deliveries:
            record = decode(TopicPartition(self._topic, each.partition), each.record)
            delivery = Delivery(record, each.delivery_count, each.receipt, lock)
            received.append(Received(delivery, each.run_alone, sent_at + response.waited_ms / 1000))
        return received

    def acknowledge(self, acknowledgements: Sequence[Acknowledgement | Start]) -> Acknowledged:
        """Sends as many requests as the broker's limits require. If one fails, the rest fail with it, unsent."""
        errors: list[AttemptError | None] = []
        locks = []
        for part in _divide([_encode(each) for each in acknowledgements]):
            request = queue_pb2.AcknowledgeRequest(group=self._group, acknowledgements=part)
            # Leaves time to get past a frozen broker before the locks expire.
            timeout = min(REQUEST_TIMEOUT, max(1.0, self._lock_duration / 6)) + request.ByteSize() / MIN_WINDOW
            call = self._cluster.start(request, queue_pb2.AcknowledgeResponse, "", timeout, partitions=self._partitions)
            results: list[AttemptError | None]
            try:
                response = self._cluster.finish(call)
                results = [of_partition(each.error) if each.HasField("error") else None for each in response.results]
                if response.lock_ms:
                    self._lock_duration = response.lock_ms / 1000
                    locks.append(response.lock_ms / 1000)
            except AttemptError as failure:
                results = [failure] * (len(acknowledgements) - len(errors))
            for error in filter(None, results):
                # An earlier attempt may have taken effect.
                error.definitely_not_written = False
                if error.retriable:
                    self._cluster.avoid(call.endpoint, error)
            errors += results
            if len(errors) == len(acknowledgements):
                break
        return Acknowledged(errors, min(locks, default=0.0))

    def _follow_metadata(self) -> None:
        topic = self._cluster.topic(self._topic)
        if topic and topic.partitions != len(self._partitions):
            self._partitions = [TopicPartition(self._topic, number) for number in range(topic.partitions)]
        # A receive succeeds as long as any partition has a leader.
        former, self._leaderless = self._leaderless, self._cluster.leaderless
        self._cluster.progress.succeeded(former - self._leaderless)
        self._cluster.progress.stalled(self._leaderless, self._cluster.via(""), "no leader is known")


def _divide(messages: list[queue_pb2.Acknowledgement]) -> Iterator[list[queue_pb2.Acknowledgement]]:
    part: list[queue_pb2.Acknowledgement] = []
    part_bytes = 0
    for message in messages:
        size = message.ByteSize()
        if len(part) == _MAX_ACKNOWLEDGEMENTS or (part and part_bytes + size > _MAX_ACKNOWLEDGE_BYTES):
            yield part
            part, part_bytes = [], 0
        part.append(message)
        part_bytes += size
    yield part


def _encode(acknowledgement: Acknowledgement | Start) -> queue_pb2.Acknowledgement:
    if isinstance(acknowledgement, Start):
        return queue_pb2.Acknowledgement(receipt=acknowledgement.receipt, type=queue_pb2.ACKNOWLEDGE_TYPE_START)
    # Protobuf rejects lone surrogates, which the message of an exception may have.
    reason = acknowledgement.reason[:_MAX_REASON_BYTES].encode(errors="replace")
    return queue_pb2.Acknowledgement(
        receipt=acknowledgement.receipt,
        type=_TYPES[acknowledgement.type],
        reason=reason[:_MAX_REASON_BYTES].decode(errors="ignore"),
        delay_ms=None if acknowledgement.delay is None else round(acknowledgement.delay * 1000),
    )
