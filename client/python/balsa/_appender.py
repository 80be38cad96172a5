import time
from collections import Counter
from dataclasses import dataclass, field

from ._cluster import Cluster
from ._errors import AttemptError, BalsaError, EndOffsetMismatchError, of_partition
from ._records import TopicPartition, target
from ._send_queue import MAX_EPOCH
from .v1 import produce_pb2 as pb
from .v1.common_pb2 import RecordList


@dataclass
class _Identity:
    producer_id: int
    next_epochs: Counter[TopicPartition] = field(default_factory=Counter)


class Appender:
    """Writes conditional batches idempotently. Thread-safe.

    Each append has a producer id to itself while it runs, and is the only batch of its epoch. Whatever its outcome,
    the broker therefore cannot mistake a later append for its retry, and no sequence number needs repair.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._idle: list[_Identity] = []
        # The ids at the first append. The application's offsets mean nothing in a recreated topic.
        self._topic_ids: dict[TopicPartition, str] = {}

    def append(self, partition: TopicPartition, records: RecordList, expected: int, deadline: float) -> int:
        """Returns the offset after the last record."""
        topic = self._cluster.topic(partition.topic)
        if topic is None:
            raise BalsaError("UNKNOWN_TOPIC", f"topic {partition.topic} was deleted; create it first")
        if self._topic_ids.setdefault(partition, topic.id) != topic.id:
            message = f"topic {partition.topic} was recreated; discard its offsets, and use a new producer"
            raise BalsaError("UNKNOWN_TOPIC", message)
        identity = self._acquire(deadline)
        epoch = identity.next_epochs[partition]
        identity.next_epochs[partition] += 1
        try:
            write = pb.PartitionWrite(
                target=target(partition),
                topic_id=topic.id,
                records=records,
                producer=pb.ProducerSequence(producer_id=identity.producer_id, producer_epoch=epoch),
                expected_end_offset=expected,
            )
            return self._write(partition, write, deadline)
        finally:
            if epoch < MAX_EPOCH:
                self._idle.append(identity)

    def _acquire(self, deadline: float) -> _Identity:
        try:
            return self._idle.pop()
        except IndexError:
            timeout = deadline - time.monotonic()
        try:
            response = self._cluster.request(pb.InitProducerRequest(), pb.InitProducerResponse, timeout)
        except BalsaError as error:
            raise BalsaError(error.reason, error.message) from None
        return _Identity(response.producer_id)

    def _write(self, partition: TopicPartition, write: pb.PartitionWrite, deadline: float) -> int:
        end_offset = -1

        def check(response: pb.ProduceResponse) -> None:
            nonlocal end_offset
            (result,) = response.results
            if not result.HasField("error"):
                return
            error = of_partition(result.error)
            if error.reason == "END_OFFSET_MISMATCH":
                end_offset = int(result.error.metadata["end_offset"])
            # A broker may learn of a new partition later than this client.
            topic = self._cluster.topic(partition.topic)
            if error.reason in ("UNKNOWN_TOPIC", "UNKNOWN_PARTITION") and topic and topic.id == write.topic_id:
                raise AttemptError("NO_LEADER", error.message, error.definitely_not_written)
            raise error

        request, timeout = pb.ProduceRequest(writes=[write]), deadline - time.monotonic()
        try:
            response = self._cluster.request(request, pb.ProduceResponse, timeout, check=check, partition=partition)
        except BalsaError as error:
            if end_offset < 0:
                raise
            # A delayed attempt can succeed only while the partition has not passed the expected offset.
            if error.definitely_not_written or end_offset > write.expected_end_offset:
                raise EndOffsetMismatchError(error.message, end_offset) from None
            message = f"{partition} ends at offset {end_offset}; a delayed attempt may succeed at the expected one"
            raise BalsaError(error.reason, message, False) from None
        return int(response.results[0].appended.last_offset) + 1
