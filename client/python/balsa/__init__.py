"""Producer, consumer and admin client for Balsa. Durations are in seconds, timestamps in milliseconds since 1970."""

from ._admin import Admin, TopicDescription
from ._consumer import Consumer
from ._errors import BalsaError
from ._partitioner import partition_for_key
from ._producer import Producer
from ._records import ConsumerRecord, RecordMetadata, TopicPartition

__all__ = [
    "Admin",
    "BalsaError",
    "Consumer",
    "ConsumerRecord",
    "Producer",
    "RecordMetadata",
    "TopicDescription",
    "TopicPartition",
    "partition_for_key",
]
