from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from .v1 import common_pb2, offset_pb2

Header = tuple[str, bytes | None]
IsolationLevel = Literal["read_uncommitted", "read_committed"]

MAX_COMMIT_OFFSETS = 5_000


class TopicPartition(NamedTuple):
    topic: str
    partition: int

    def __str__(self) -> str:
        return f"{self.topic}-{self.partition}"


@dataclass(frozen=True, slots=True)
class ProducerRecord:
    """A record for Producer.write_transaction. A timestamp_ms of 0 means the broker's time."""

    topic: str
    value: bytes | None
    key: bytes | None = None
    partition: int | None = None
    headers: Sequence[Header] = ()
    timestamp_ms: int = 0


@dataclass(frozen=True, slots=True)
class Record:
    """A record for Producer.append. A timestamp_ms of 0 means the broker's time."""

    value: bytes | None
    key: bytes | None = None
    headers: Sequence[Header] = ()
    timestamp_ms: int = 0


@dataclass(frozen=True, slots=True)
class GroupOffsets:
    """The offsets that a transaction commits for a group. A member gets them from Consumer.group_offsets.

    Attributes:
        offsets: the next record to read in each partition.
        expected: the committed offsets that these must replace, with None for no offset. If one differs, the
            transaction fails with OFFSET_MISMATCH. Partitions that are missing here are not compared.
    """

    group: str
    offsets: Mapping[TopicPartition, int]
    expected: Mapping[TopicPartition, int | None] = field(default_factory=dict)
    member_id: str = ""
    member_epoch: int = 0
    topic_ids: Mapping[TopicPartition, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class RecordMetadata:
    """The position of an acknowledged record."""

    topic: str
    partition: int
    offset: int


@dataclass(frozen=True, slots=True)
class ConsumerRecord:
    """A consumed record. A value of None is a tombstone."""

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    key: bytes | None
    value: bytes | None
    headers: Sequence[Header]


def target(partition: TopicPartition) -> common_pb2.TopicPartition:
    return common_pb2.TopicPartition(topic=partition.topic, partition=partition.partition)


def offset_commits(offsets: GroupOffsets) -> list[offset_pb2.OffsetCommit]:
    commits = []
    for partition, offset in offsets.offsets.items():
        commit = offset_pb2.OffsetCommit(
            target=target(TopicPartition(*partition)), topic_id=offsets.topic_ids.get(partition), offset=offset
        )
        if partition in offsets.expected:
            expected = offsets.expected[partition]
            commit.expected_offset = -1 if expected is None else expected
        commits.append(commit)
    return commits


def isolation(level: IsolationLevel) -> "common_pb2.IsolationLevel":
    if level == "read_committed":
        return common_pb2.ISOLATION_LEVEL_READ_COMMITTED
    if level == "read_uncommitted":
        return common_pb2.ISOLATION_LEVEL_READ_UNCOMMITTED
    raise ValueError(f"isolation_level is {level!r}; use 'read_uncommitted' or 'read_committed'")


def encode(key: bytes | None, value: bytes | None, headers: Sequence[Header], timestamp_ms: int) -> common_pb2.Record:
    return common_pb2.Record(
        key=key,
        has_key=key is not None,
        value=value,
        null_value=value is None,
        headers=[common_pb2.RecordHeader(key=name, value=data, null_value=data is None) for name, data in headers],
        timestamp_ms=timestamp_ms,
    )


def decode(partition: TopicPartition, record: common_pb2.Record) -> ConsumerRecord:
    return ConsumerRecord(
        partition.topic,
        partition.partition,
        record.offset,
        record.timestamp_ms,
        record.key if record.has_key else None,
        None if record.null_value else record.value,
        [(header.key, None if header.null_value else header.value) for header in record.headers],
    )
