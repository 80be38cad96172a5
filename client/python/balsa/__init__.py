"""Producer, consumer and admin client for Balsa. Durations are in seconds, timestamps in milliseconds since 1970."""

from ._access import Acl, Quota
from ._admin import Admin, TopicDescription, TransactionDescription
from ._consumer import Consumer
from ._delivery import Acknowledgement, Delivery, Reject, RetryAfter
from ._errors import BalsaError, EndOffsetMismatchError
from ._partitioner import partition_for_key
from ._producer import Producer
from ._queue import QueueConsumer
from ._queue_worker import QueueWorker
from ._records import ConsumerRecord, GroupOffsets, ProducerRecord, Record, RecordMetadata, TopicPartition
from ._security import Security

__all__ = [
    "Acknowledgement",
    "Acl",
    "Admin",
    "BalsaError",
    "Consumer",
    "ConsumerRecord",
    "Delivery",
    "EndOffsetMismatchError",
    "GroupOffsets",
    "Producer",
    "ProducerRecord",
    "QueueConsumer",
    "QueueWorker",
    "Quota",
    "Record",
    "RecordMetadata",
    "Reject",
    "RetryAfter",
    "Security",
    "TopicDescription",
    "TopicPartition",
    "TransactionDescription",
    "partition_for_key",
]
