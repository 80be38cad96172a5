"""Producer, consumer and admin client for Balsa. Durations are in seconds, timestamps in milliseconds since 1970."""

from ._access import Acl, Quota
from ._admin import Admin, TopicDescription, TransactionDescription
from ._consumer import Consumer
from ._errors import BalsaError, EndOffsetMismatchError
from ._partitioner import partition_for_key
from ._producer import Producer
from ._records import ConsumerRecord, GroupOffsets, ProducerRecord, Record, RecordMetadata, TopicPartition
from ._security import Security

__all__ = [
    "Acl",
    "Admin",
    "BalsaError",
    "Consumer",
    "ConsumerRecord",
    "EndOffsetMismatchError",
    "GroupOffsets",
    "Producer",
    "ProducerRecord",
    "Quota",
    "Record",
    "RecordMetadata",
    "Security",
    "TopicDescription",
    "TopicPartition",
    "TransactionDescription",
    "partition_for_key",
]
