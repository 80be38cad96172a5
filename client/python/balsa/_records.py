from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from .v1 import common_pb2

Header = tuple[str, bytes | None]


class TopicPartition(NamedTuple):
    topic: str
    partition: int

    def __str__(self) -> str:
        return f"{self.topic}-{self.partition}"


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
