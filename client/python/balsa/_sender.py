import logging
import math
import threading
import time
from collections import defaultdict
from collections.abc import Callable

from ._call import Call
from ._cluster import Cluster
from ._deadline import wait_until
from ._errors import AttemptError, BalsaError, of_partition
from ._records import RecordMetadata, TopicPartition
from ._retry_budget import RetryBudget
from ._send_queue import Batch, Pending, SendQueue, Transaction
from .v1.produce_pb2 import InitProducerRequest, InitProducerResponse, ProduceRequest, ProduceResponse

log = logging.getLogger("balsa")

_MAX_REQUEST_BYTES = 1 << 20
_MAX_REQUEST_WRITES = 1_000
_MAX_REQUESTS_IN_FLIGHT = 32
_TICK = 0.1


class Sender:
    """The producer's buffer, and the thread that sends its batches and completes their futures."""

    def __init__(
        self,
        cluster: Cluster,
        wake: threading.Event,
        *,
        linger: float,
        batch_size: int,
        buffer_size: int,
        delivery_timeout: float,
    ) -> None:
        self._cluster = cluster
        self._wake = wake
        self._linger = linger
        self._batch_size = batch_size
        self._delivery_timeout = delivery_timeout
        # Guards the queues and the five fields after them.
        self._changed = threading.Condition()
        self._queues: dict[TopicPartition, SendQueue] = {}
        self._free = buffer_size
        self._waiters = 0
        self._accepting = True
        self._aborted = False
        self._transaction: Transaction | None = None
        # Used only by the sender thread.
        self._calls: list[tuple[Call[ProduceResponse], list[SendQueue]]] = []
        self._outcomes: list[tuple[SendQueue, Batch, int | BalsaError]] = []
        self._budgets: dict[str, RetryBudget] = defaultdict(RetryBudget)
        self._producer_id: int | None = None
        self._init_call: Call[InitProducerResponse] | None = None
        self._init_at = 0.0
        self._init_error: BalsaError | None = None
        self._thread = threading.Thread(target=self._run, name="balsa-sender", daemon=True)
        self._thread.start()

    @property
    def in_callback(self) -> bool:
        return threading.current_thread() is self._thread

    def begin(self, transaction: Transaction) -> None:
        """Assigns all further records to a transaction. All earlier records must have completed."""
        with self._changed:
            self._transaction = transaction
            self._queues.clear()

    def offer(self, partition: TopicPartition, pending: Pending, blocking: bool) -> bool:
        """Returns False if the buffer has no room or, unless blocking, if another thread is using it."""
        if not self._changed.acquire(blocking):
            return False
        try:
            if not self._accepting or self._free < pending.size:
                return False
            self._free -= pending.size
            if partition not in self._queues:
                self._queues[partition] = SendQueue(partition, self._transaction)
            is_new = self._queues[partition].append(pending, self._batch_size)
        finally:
            self._changed.release()
        if is_new:
            self._wake.set()
        return True

    def await_room(self, size: int, deadline: float) -> None:
        with self._changed:
            if self._free < size and not self.in_callback:
                self._hurry_until(lambda: self._free >= size or not self._accepting, deadline)
            if not self._accepting:
                raise BalsaError("CLOSED", "the producer is closed; create a new one")
            if self._free < size:
                raise BalsaError("BUFFER_FULL", "the buffer is full; send more slowly, or raise buffer_size")

    def flush(self, timeout: float | None) -> bool:
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        with self._changed:
            goals = [(queue, queue.appended) for queue in self._queues.values()]
            return self._hurry_until(lambda: all(queue.completed >= goal for queue, goal in goals), deadline)

    def close(self, timeout: float | None) -> None:
        with self._changed:
            self._accepting = False
            self._changed.notify_all()
        try:
            self.flush(timeout)
        finally:
            self._aborted = True
            self._wake.set()
            self._thread.join()

    def _hurry_until(self, predicate: Callable[[], bool], deadline: float) -> bool:
        """Waits, and meanwhile has batches sent without their linger."""
        self._waiters += 1
        self._wake.set()
        try:
            return wait_until(self._changed, predicate, deadline)
        finally:
            self._waiters -= 1

    def _run(self) -> None:
        try:
            while not self._aborted:
                self._wake.clear()
                with self._changed:
                    self._receive()
                    wait = self._send()
                self._complete()
                self._wake.wait(wait)
        finally:
            with self._changed:
                self._accepting = False
                for queue in self._queues.values():
                    while queue.batches:
                        self._fail(queue, "CLOSED", "the producer was closed before the record was acknowledged")
            self._complete()

    def _receive(self) -> None:
        for call, queues in [entry for entry in self._calls if entry[0].done()]:
            self._calls.remove((call, queues))
            try:
                results = self._cluster.finish(call).results
            except AttemptError as error:
                for queue in queues:
                    self._attempt_failed(queue, error, call.endpoint)
                continue
            for queue, result in zip(queues, results, strict=True):
                if result.HasField("error"):
                    self._attempt_failed(queue, of_partition(result.error), call.endpoint)
                else:
                    self._cluster.progress.succeeded([queue.partition])
                    self._budgets[queue.leader].served(queue.budgeted)
                    self._outcomes.append((queue, queue.acknowledge(), result.appended.base_offset))

    def _attempt_failed(self, queue: SendQueue, error: AttemptError, broker: str) -> None:
        if error.reason == "NOT_LEADER":
            self._budgets[queue.leader].served(queue.budgeted)
        self._cluster.partition_failed(queue.partition, error, broker)
        if not queue.retry(error, self._cluster.has(queue.partition)):
            self._fail(queue, error.reason, error.message)

    def _fail(self, queue: SendQueue, reason: str, message: str) -> None:
        batch = queue.abandon()
        error = BalsaError(reason, message, not batch.maybe_written)
        self._outcomes.append((queue, batch, self._transaction.fail(error) if self._transaction else error))

    def _fail_all(self, queue: SendQueue, error: BalsaError) -> None:
        while queue.batches and not queue.in_flight:
            self._fail(queue, error.reason, error.message)

    def _send(self) -> float | None:
        """Sends the batches that are ready. Returns the time until the next one may be."""
        now = time.monotonic()
        waits = []
        ready: dict[str, list[SendQueue]] = defaultdict(list)
        for queue in self._queues.values():
            self._expire(queue, now)
            while self._transaction and (cause := self._transaction.error) and queue.batches and not queue.in_flight:
                self._fail(queue, cause.reason if cause.fatal else "TRANSACTION_ABORTED", cause.message)
            if queue.in_flight or not queue.batches:
                continue
            first = queue.batches[0]
            hurry = self._waiters or first.sealed or len(queue.batches) > 1 or first.wire_size >= self._batch_size
            due = max(queue.retry_at, first.created + (0 if hurry else self._linger))
            if due <= now and self._identify(queue, now) and (leader := self._cluster.leader(queue.partition)):
                ready[leader].append(queue)
            elif due <= now and (rejection := self._cluster.rejection(queue.partition.topic)):
                self._fail_all(queue, rejection)
            elif due <= now and queue.producer_id is None:
                self._cluster.progress.stalled([queue.partition], self._cluster.via(""), self._init_error)
            waits.append(min(due - now, _TICK) if due > now else _TICK)
        for leader, queues in self._within_windows(ready, now).items():
            while queues and len(self._calls) < _MAX_REQUESTS_IN_FLIGHT:
                self._start_request(leader, queues, now)
        return min(waits, default=None)

    def _within_windows(self, ready: dict[str, list[SendQueue]], now: float) -> dict[str, list[SendQueue]]:
        """Selects the oldest batches that the links have room for. Forwarded requests share a link."""
        used: dict[str, int] = defaultdict(int)
        for call, _ in self._calls:
            used[call.endpoint] += 0 if call.arrived else call.size
        links = {leader: (self._cluster.via(leader), self._cluster.window(leader).size) for leader in ready}
        candidates = [(leader, queue) for leader in ready for queue in self._within_budget(leader, ready[leader], now)]
        selected: dict[str, list[SendQueue]] = defaultdict(list)
        for leader, queue in sorted(candidates, key=lambda candidate: candidate[1].batches[0].created):
            broker, window = links[leader]
            if used[broker] < window:
                size = queue.fit(window)
                if not used[broker] or used[broker] + size <= window:
                    selected[leader].append(queue)
                # Also if it has to wait, so that smaller batches do not keep passing it.
                used[broker] += size
        return selected

    def _within_budget(self, leader: str, queues: list[SendQueue], now: float) -> list[SendQueue]:
        """Omits the retries that have to wait for an overloaded leader. A new leader is tried at once."""
        retries = [queue for queue in queues if queue.overloaded and queue.leader == leader and not queue.budgeted]
        for queue in sorted(retries, key=lambda queue: queue.retry_at):
            if not self._budgets[leader].try_acquire(now):
                break
            queue.budgeted = True
        return [queue for queue in queues if not queue.overloaded or queue.leader != leader or queue.budgeted]

    def _expire(self, queue: SendQueue, now: float) -> None:
        while not queue.in_flight and queue.batches and now >= queue.batches[0].created + self._delivery_timeout:
            cause = queue.batches[0].last_error or self._init_error or self._cluster.last_error
            message = f"{queue.partition} did not acknowledge the record within delivery_timeout"
            self._fail(queue, "TIMEOUT", message + (f"; last error: {cause.message}" if cause else ""))

    def _identify(self, queue: SendQueue, now: float) -> bool:
        """Returns whether the queue has a producer id, and requests one if necessary."""
        if queue.producer_id is not None and not queue.epochs_exhausted:
            return True
        if self._producer_id == queue.producer_id:
            self._producer_id = None
        if self._init_call is not None and self._init_call.done():
            try:
                self._producer_id, self._init_error = self._cluster.finish(self._init_call).producer_id, None
            except AttemptError as error:
                self._init_at, self._init_error = now + error.backoff, error
                if not error.retriable:
                    for waiting in self._queues.values():
                        if waiting.producer_id is None or waiting.epochs_exhausted:
                            self._fail_all(waiting, error)
            self._init_call = None
        if self._producer_id is not None:
            queue.use_producer_id(self._producer_id)
            return True
        if self._init_call is None and now >= self._init_at:
            self._init_call = self._cluster.start(InitProducerRequest(), InitProducerResponse, on_done=self._wake.set)
        return False

    def _start_request(self, leader: str, ready: list[SendQueue], now: float) -> None:
        """Sends the first batches of a prefix of ready, and removes that prefix."""
        count, size = 0, 0
        for queue in ready[:_MAX_REQUEST_WRITES]:
            size += queue.batches[0].wire_size
            if count and size > _MAX_REQUEST_BYTES:
                break
            count += 1
        queues = ready[:count]
        del ready[:count]
        oldest = queues[0].batches[0]
        timeout = oldest.created + self._delivery_timeout - now
        if not oldest.last_error:
            # Behind a long backlog every batch is about to expire, and none would have the time to cross the link.
            timeout = max(timeout, min(4 * self._cluster.window(leader).latest, self._delivery_timeout))
        request = ProduceRequest(writes=[queue.start_attempt(leader) for queue in queues])
        if self._transaction:
            request.transactional_id = self._transaction.producer.transactional_id
        partitions = [queue.partition for queue in queues]
        call = self._cluster.start(request, ProduceResponse, leader, timeout, self._wake.set, partitions)
        self._calls.append((call, queues))

    def _complete(self) -> None:
        """Runs the futures' callbacks without the lock. They may send, and so find the batch's memory free."""
        outcomes, self._outcomes = self._outcomes, []
        for queue, batch, outcome in outcomes:
            with self._changed:
                self._free += batch.size
            if isinstance(outcome, BalsaError):
                # The commit reports the failure of a transaction.
                level = logging.DEBUG if outcome.abortable else logging.ERROR
                log.log(level, "Failed to send %d records to %s: %s", len(batch.records), queue.partition, outcome)
                for pending in batch.records:
                    pending.complete(outcome)
            else:
                topic, partition = queue.partition
                for offset, pending in enumerate(batch.records, outcome):
                    pending.complete(RecordMetadata(topic, partition, offset))
            with self._changed:
                queue.completed += len(batch.records)
                self._changed.notify_all()
