import logging
import math
import threading
import time
from collections.abc import Callable, Collection, Iterable
from typing import Any, Protocol

from ._call import OVERDUE_AFTER, Call, Response
from ._errors import AttemptError, BalsaError, is_authentication_failure
from ._progress import ProgressLog
from ._records import TopicPartition
from ._retry_budget import RetryBudget
from ._transport import Transport
from ._window import MAX_FACTOR, REQUEST_TIMEOUT
from .v1.group_pb2 import FindCoordinatorRequest, FindCoordinatorResponse
from .v1.metadata_pb2 import GetMetadataRequest, GetMetadataResponse
from .v1.queue_pb2 import ReceiveRequest
from .v1.transaction_pb2 import FindTransactionCoordinatorRequest, FindTransactionCoordinatorResponse

log = logging.getLogger("balsa")

_TICK = 0.1
_METADATA_MAX_AGE = 5.0
_MAX_LOOKUPS = 3
# On a narrow link most transfers are overdue, and the lookups that they cause must leave it to them.
_LOOKUP_BYTES_PER_SECOND = 10_000
# The requests for a coordinator that are safe to repeat.
_OF_GROUP = {"GroupHeartbeat", "CommitOffsets", "FetchOffsets", "LeaveGroup", "DescribeGroup"}
_OF_TRANSACTION = {"InitTransactions", "EndTransaction", "WriteTransaction", "DescribeTransaction"}


def subject_of(request: Any) -> tuple[str, str] | None:
    """Returns the kind and name of the group, transactional id or queue that a request works on."""
    method = request.DESCRIPTOR.name.removesuffix("Request")
    if method in _OF_TRANSACTION:
        return "transactional id", getattr(request, "transaction", request).transactional_id
    if method in _OF_GROUP:
        return "group", request.group
    return ("the queue of group", request.group) if method in ("Receive", "Acknowledge") else None


def coordinator_search(subject: tuple[str, str] | None) -> tuple[Any, Any] | None:
    """Returns the request and the response type that find the coordinator of a subject, if it has one."""
    if subject and subject[0] == "group":
        return FindCoordinatorRequest(group=subject[1]), FindCoordinatorResponse
    if subject and subject[0] == "transactional id":
        return FindTransactionCoordinatorRequest(transactional_id=subject[1]), FindTransactionCoordinatorResponse
    return None


class Routes(Protocol):
    """What the monitor reads and updates of a Cluster."""

    progress: ProgressLog

    def watched(self) -> set[str]: ...
    def via(self, endpoint: str) -> str: ...
    def after(self, endpoint: str, doubted: Collection[str] = ()) -> str: ...
    def moved_since(self, started: float, partitions: Iterable[TopicPartition]) -> bool: ...
    def metadata_request(self, topics: Collection[str]) -> GetMetadataRequest: ...
    def finish(self, call: Call[Response]) -> Response: ...
    def update(self, requested: Collection[str], response: GetMetadataResponse, broker: str) -> None: ...


class Monitor:
    """The thread that refreshes a cluster's metadata and ends its hopeless calls. It waits for no broker."""

    def __init__(self, cluster: Routes, transport: Transport, on_update: Callable[[], None]) -> None:
        self.last_error: BalsaError | None = None
        self._cluster = cluster
        self._transport = transport
        self._on_update = on_update
        self._wake = threading.Event()
        self._stale = self._closed = self._warned = False
        # Bounds the refreshes that find no new leader.
        self._refreshes = RetryBudget(capacity=40, per_second=1)
        self._lookups: dict[Call[GetMetadataResponse], set[str]] = {}
        self._lookup_timeout = REQUEST_TIMEOUT
        self._looked_up = -math.inf
        self._overdue_interval = OVERDUE_AFTER
        self._failing_since = math.inf
        # The latest search for the coordinator of each overdue call.
        self._searches: dict[Call[Any], Call[Any]] = {}
        self._asked = ""
        self._thread = threading.Thread(target=self._run, name="balsa-monitor", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def request_refresh(self) -> None:
        if not self._stale:
            self._stale = True
            self._wake.set()

    def allow_refreshes(self) -> None:
        self._refreshes.refill()

    def close(self) -> None:
        self._closed = True
        self._wake.set()
        self._transport.close()
        self._thread.join()

    def step(self, now: float) -> None:
        overdue, doubted = self._transport.check(now)
        for lookup in [lookup for lookup in self._lookups if lookup.done()]:
            self._finish_lookup(lookup, self._lookups.pop(lookup), now)
        self._searches = {call: search for call, search in self._searches.items() if not call.done()}
        for call in overdue:
            self._examine(call, doubted, now)
        self._look_up(doubted, now)
        self._cluster.progress.report(now)

    def _run(self) -> None:
        while not self._closed:
            self._wake.clear()
            try:
                self.step(time.monotonic())
            except Exception:
                if not self._closed:
                    log.exception("Cannot check the brokers")
                    time.sleep(1)
            self._wake.wait(_TICK)

    def _look_up(self, doubted: set[str], now: float) -> None:
        interval = _TICK if self._stale else self._overdue_interval if doubted else _METADATA_MAX_AGE
        # Brokers count failed logins, and would soon reject this host for them.
        if now < self._looked_up + (_METADATA_MAX_AGE if is_authentication_failure(self.last_error) else interval):
            return
        awaited = any(now < each.started + self._overdue_interval for each in self._lookups)
        if awaited or len(self._lookups) == _MAX_LOOKUPS:
            return
        stale, self._stale = self._stale, False
        if not (topics := self._cluster.watched()) and not doubted:
            return
        endpoint = self._informant(doubted)
        if any(each.endpoint == endpoint for each in self._lookups) or not self._refreshes.try_acquire(now):
            if stale:
                self._stale = True
            return
        self._looked_up = now
        request = self._cluster.metadata_request(topics)
        lookup = self._transport.start(endpoint, request, GetMetadataResponse, self._lookup_timeout, self._wake.set)
        self._lookups[lookup] = topics

    def _informant(self, doubted: set[str]) -> str:
        """Returns the broker to ask. While a call is overdue, any of them may be the one that is cut off."""
        self._asked = self._cluster.after(self._asked, doubted) if doubted else self._cluster.via("")
        return self._asked

    def _finish_lookup(self, lookup: Call[GetMetadataResponse], topics: set[str], now: float) -> None:
        try:
            response = self._cluster.finish(lookup)
            self._cluster.update(topics, response, lookup.endpoint)
            self.last_error, self._failing_since, self._warned = None, math.inf, False
            self._lookup_timeout = max(REQUEST_TIMEOUT, 4 * (now - lookup.started))
            seconds = response.ByteSize() / _LOOKUP_BYTES_PER_SECOND
            self._overdue_interval = min(max(OVERDUE_AFTER, seconds), _METADATA_MAX_AGE)
        except AttemptError as error:
            if error.reason == "DEADLINE_EXCEEDED":
                self._lookup_timeout = min(2 * lookup.timeout, MAX_FACTOR * REQUEST_TIMEOUT)
            self.last_error, self._failing_since, self._stale = error, min(self._failing_since, now), True
            lasting = not error.retriable or now >= self._failing_since + _METADATA_MAX_AGE
            if lasting and topics and not self._warned and not self._closed:
                self._warned = True
                log.warning("Cannot refresh the metadata: %s", error.message)
        self._on_update()

    def _examine(self, call: Call[Any], doubted: set[str], now: float) -> None:
        subject, partitions = subject_of(call.request), list(call.partitions)
        if subject:
            self._cluster.progress.stalled([" ".join(subject)], call.endpoint)
        else:
            self._cluster.progress.stalled(partitions, call.endpoint)
        if isinstance(call.request, ReceiveRequest):
            # The response may be arriving. Discarding it would leave its records locked, and use up a delivery.
            window = self._transport.window(call.endpoint)
            if now < call.started + call.wait + max(window.allowance(call.request.max_bytes), 4 * window.latest):
                return
        if self._cluster.moved_since(call.started, partitions):
            call.abandon("the leader has moved")
        elif search := coordinator_search(subject):
            self._find_coordinator(call, *search, doubted, now)

    def _find_coordinator(self, call: Call[Any], request: Any, response: Any, doubted: set[str], now: float) -> None:
        if search := self._searches.get(call):
            if search.done():
                _compare_coordinator(call, search)
            if call.done() or now < search.started + (1 if search.done() else 2) * OVERDUE_AFTER:
                return
            search.cancel()
        # If the term is unknown, the broker that holds the call shows which one it relies on.
        asks_holder = not search and call.coordinator_term is None
        endpoint = call.endpoint if asks_holder else self._cluster.after((search or call).endpoint, doubted)
        self._searches[call] = self._transport.start(endpoint, request, response, REQUEST_TIMEOUT, self._wake.set)


def _compare_coordinator(call: Call[Any], search: Call[Any]) -> None:
    try:
        coordinator = search.result().coordinator
    except AttemptError as error:
        if error.reason in ("NO_LEADER", "NOT_COORDINATOR") and call.coordinator_term is None:
            call.coordinator_term = -1
        return
    if call.coordinator_term is None:
        call.coordinator_term = coordinator.leader_epoch
    elif coordinator.leader_epoch > call.coordinator_term and coordinator.endpoint:
        call.coordinator_term = coordinator.leader_epoch
        call.abandon("the coordinator has moved", leader=coordinator.endpoint)
