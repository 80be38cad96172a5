import atexit
import random
import threading
import time
from collections.abc import Iterable, Sequence
from concurrent.futures import Future

from ._cluster import Cluster
from ._errors import BalsaError, of_partition
from ._partitioner import partition_for_key
from ._records import Header, RecordMetadata, TopicPartition, encode
from ._send_queue import Pending
from ._sender import Sender
from .v1.topic_pb2 import GetTopicRequest, GetTopicResponse

# The upper bound of the broker option message.max.bytes.
_MAX_RECORD_BYTES = 8 << 20
# Charged per record for its future and bookkeeping, so that empty records also fill the buffer.
_RECORD_OVERHEAD = 256


class Producer:
    """Sends records in batches with acks=all. Retries neither duplicate nor reorder them. Thread-safe.

    Args:
        bootstrap: one or more host:port, comma-separated or as a list.
        single_address: send all requests to the bootstrap address, for a proxy or port forward.
        linger: seconds that a batch waits for more records.
        batch_size: bytes at which a batch is sent without waiting. A record counts as its size plus 256.
        buffer_size: bytes of unacknowledged records at which send blocks, counted in the same way.
        max_block: seconds that send waits for metadata and buffer space.
        delivery_timeout: seconds from the creation of a batch until its records fail with TIMEOUT.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        *,
        single_address: bool = False,
        linger: float = 0.005,
        batch_size: int = 256 << 10,
        buffer_size: int = 32 << 20,
        max_block: float = 60.0,
        delivery_timeout: float = 120.0,
    ) -> None:
        if not 0 <= linger < delivery_timeout:
            raise ValueError(f"linger is {linger}; it must be at least 0 and below delivery_timeout")
        if not 0 < batch_size <= _MAX_RECORD_BYTES:
            raise ValueError(f"batch_size is {batch_size}; it must be 1 to {_MAX_RECORD_BYTES}")
        self._max_block = max_block
        self._max_record = min(buffer_size, _MAX_RECORD_BYTES)
        self._sticky: dict[str, tuple[int, int]] = {}
        self._batch_size = batch_size
        wake = threading.Event()
        self._cluster = Cluster(bootstrap, single_address, wake.set)
        self._sender = Sender(
            self._cluster,
            wake,
            linger=linger,
            batch_size=batch_size,
            buffer_size=buffer_size,
            delivery_timeout=delivery_timeout,
        )
        atexit.register(self.close)

    def send(
        self,
        topic: str,
        value: bytes | None,
        *,
        key: bytes | None = None,
        partition: int | None = None,
        headers: Sequence[Header] = (),
        timestamp_ms: int | None = None,
    ) -> Future[RecordMetadata]:
        """Buffers a record. The future completes with its offset or a BalsaError, and cannot be cancelled.

        Without a partition, the key selects it; records without a key fill a batch of one partition after another.
        timestamp_ms defaults to the current time, and 0 means the broker's time. Callbacks of the future run on the
        producer's thread and must not block.

        Raises BalsaError if the record was not buffered, for example with UNKNOWN_TOPIC or BUFFER_FULL.
        """
        if (partition or 0) < 0 or (timestamp_ms or 0) < 0:
            raise ValueError("partition and timestamp_ms must not be negative")
        record = encode(key, value, headers, time.time_ns() // 1_000_000 if timestamp_ms is None else timestamp_ms)
        size = record.ByteSize() + _RECORD_OVERHEAD
        if size > self._max_record:
            message = f"the record takes {size} bytes, more than buffer_size or the protocol's limit of 8 MiB"
            raise BalsaError("RECORD_TOO_LARGE", message)
        deadline = time.monotonic() + self._max_block
        partitions = self._await_partitions(topic, partition or 0, deadline)
        if partition is None and key is not None:
            partition = partition_for_key(key, partitions)
        elif partition is None:
            partition = self._next_sticky(topic, partitions, size)
        future: Future[RecordMetadata] = Future()
        future.set_running_or_notify_cancel()
        pending = Pending(record, size, future)
        self._sender.append(TopicPartition(topic, partition), pending, deadline - time.monotonic())
        return future

    def flush(self, timeout: float | None = None) -> None:
        """Waits until the futures of all earlier records are complete, whether or not they succeeded."""
        self._check_not_in_callback("flush")
        if not self._sender.flush(timeout):
            raise BalsaError("TIMEOUT", "records are still in flight; call flush again to keep waiting", False)

    def close(self, timeout: float | None = None) -> None:
        """Flushes and disconnects. Records that remain after the timeout fail. Also runs at interpreter exit."""
        self._check_not_in_callback("close")
        atexit.unregister(self.close)
        try:
            self._sender.close(timeout)
        finally:
            self._cluster.close()

    def __enter__(self) -> "Producer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _check_not_in_callback(self, method: str) -> None:
        if self._sender.in_callback:
            raise RuntimeError(f"{method} would deadlock in a callback; call it from another thread")

    def _next_sticky(self, topic: str, partitions: int, size: int) -> int:
        """KIP-794 without its adaptive part. A race between threads only skews the distribution."""
        start, sent = self._sticky.get(topic) or (random.randrange(partitions), 0)
        self._sticky[topic] = (start, sent + size)
        return (start + sent // self._batch_size) % partitions

    def _await_partitions(self, name: str, needed: int, deadline: float) -> int:
        """Returns the partition count, once the metadata has the needed partition."""
        attempts = 0
        while (topic := self._cluster.topic(name)) is None or needed >= topic.partitions:
            remaining = max(deadline - time.monotonic(), 0.1)
            if attempts and time.monotonic() >= deadline:
                raise BalsaError("TIMEOUT", f"no broker described {name} within max_block; check the cluster's health")
            time.sleep(0.05 if attempts else 0)
            attempts += 1
            try:
                self._look_up(name, needed, remaining)
            except BalsaError as error:
                raise BalsaError(error.reason, error.message) from None
        return topic.partitions

    def _look_up(self, name: str, needed: int, timeout: float) -> None:
        self._cluster.watch([name])
        errors = self._cluster.refresh([name], timeout, create=True).creation_errors
        if name in errors:
            if not (error := of_partition(errors[name])).retriable:
                raise error
        elif not self._cluster.has(TopicPartition(name, needed)):
            # The broker's metadata may lag. The controller knows whether waiting will help.
            count = len(self._cluster.request(GetTopicRequest(name=name), GetTopicResponse, timeout).topic.partitions)
            if needed >= count:
                raise BalsaError("UNKNOWN_PARTITION", f"topic {name} has partitions 0 to {count - 1}, not {needed}")
