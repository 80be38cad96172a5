import logging
import random
import threading
import time
from collections.abc import Callable, Collection, Iterable
from typing import Any, NamedTuple, TypeVar

from ._deadline import expired
from ._errors import AttemptError, BalsaError, is_authentication_failure, of_partition
from ._records import TopicPartition
from ._retry_budget import RetryBudget
from ._security import Security
from ._transport import Call, Transport
from .v1.metadata_pb2 import GetMetadataRequest, GetMetadataResponse

Response = TypeVar("Response")
log = logging.getLogger("balsa")

REQUEST_TIMEOUT = 10.0
_MAX_TIMEOUT = 86_400.0
_METADATA_TIMEOUT = 3.0
_METADATA_MAX_AGE = 5.0
_MIN_REFRESH_INTERVAL = 0.1
_MAX_BACKOFF = 1.0


class Topic(NamedTuple):
    id: str
    partitions: int


class Cluster:
    """Routes requests, and caches the metadata of the watched topics. Thread-safe.

    The first metadata response binds the client to its cluster id. A background thread refreshes the cache
    periodically and after errors, and calls on_update.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        single_address: bool,
        security: Security | None,
        on_update: Callable[[], None] = lambda: None,
        client_id: str = "",
    ) -> None:
        addresses = bootstrap.split(",") if isinstance(bootstrap, str) else bootstrap
        self._bootstrap = [address.strip() for address in addresses]
        if not self._bootstrap or not all(address.rpartition(":")[2].isdigit() for address in self._bootstrap):
            raise ValueError(f"bootstrap is {bootstrap!r}; use one or more host:port")
        self.id = ""
        self.last_error: BalsaError | None = None
        self.single_address = single_address
        self._on_update = on_update
        self._transport = Transport(security, client_id)
        self._lock = threading.Lock()
        self._endpoints = list(self._bootstrap)
        self._current = random.choice(self._bootstrap)
        self._version = -1
        self._watched: set[str] = set()
        self._topics: dict[str, Topic | None] = {}
        self._first_seen: dict[str, Topic | None] = {}
        self._denials: dict[str, BalsaError] = {}
        self._leaders: dict[TopicPartition, str] = {}
        self._brokers: dict[int, str] = {}
        # Bounds the refreshes that find no new leader.
        self._refreshes = RetryBudget(capacity=40, per_second=1)
        self._stale = threading.Event()
        self._closed = threading.Event()
        self._refresher = threading.Thread(target=self._refresh_forever, name="balsa-metadata", daemon=True)
        self._refresher.start()

    def watch(self, topics: Iterable[str], replace: bool = False) -> None:
        with self._lock:
            self._watched = set(topics) if replace else self._watched.union(topics)
            for dropped in self._topics.keys() - self._watched:
                del self._topics[dropped], self._first_seen[dropped]
            self._denials = {name: error for name, error in self._denials.items() if name in self._watched}
            self._refreshes.refill()
        self.request_refresh()

    def request_refresh(self) -> None:
        self._stale.set()

    def rejection(self, topic: str | None = None) -> BalsaError | None:
        """Returns why waiting for the metadata of a topic, by default of any watched one, will not help."""
        if (error := self.last_error) and (is_authentication_failure(error) or error.reason == "WRONG_CLUSTER"):
            return error
        with self._lock:
            return next(iter(self._denials.values()), None) if topic is None else self._denials.get(topic)

    def topic(self, name: str) -> Topic | None:
        return self._topics.get(name)

    def knows(self, name: str) -> bool:
        """Whether a broker has described the topic or reported it as missing."""
        return name in self._topics

    def has(self, partition: TopicPartition) -> bool:
        topic = self.topic(partition.topic)
        return topic is not None and partition.partition < topic.partitions

    def is_new(self, partition: TopicPartition, topic_id: str) -> bool:
        """Whether the partition was created while its topic was watched."""
        first = self._first_seen.get(partition.topic)
        return first is None or first.id != topic_id or partition.partition >= first.partitions

    def leader(self, partition: TopicPartition) -> str:
        """Returns the leader's advertised address, or an empty string."""
        leader = self._leaders.get(partition, "")
        if not leader:
            self.request_refresh()
        return leader

    def endpoint(self, broker: int) -> str:
        """Returns a broker's advertised address, or an empty string."""
        return self._brokers.get(broker, "")

    def partition_failed(self, partition: TopicPartition, error: AttemptError) -> None:
        if error.leader:
            self._leaders[partition] = error.leader
        elif error.reason != "THROTTLED":
            self.request_refresh()

    def start(
        self,
        request: Any,
        response: type[Response],
        endpoint: str = "",
        timeout: float = REQUEST_TIMEOUT,
        on_done: Callable[[], None] | None = None,
    ) -> Call[Response]:
        """Sends one request, by default to any broker."""
        if "cluster_id" in request.DESCRIPTOR.fields_by_name:
            request.cluster_id = self.id
        if self.single_address or not endpoint:
            endpoint = self._current
        return self._transport.start(endpoint, request, response, timeout, on_done)

    def finish(self, call: Call[Response]) -> Response:
        """Waits for the response. After a retriable error, requests for any broker go to another one."""
        try:
            return call.result()
        except AttemptError as error:
            if error.retriable or error.reason == "TLS_HANDSHAKE_FAILED":
                self.avoid(call.endpoint)
            raise

    def request(
        self,
        request: Any,
        response: type[Response],
        timeout: float,
        idempotent: bool = True,
        check: Callable[[Response], None] = lambda _: None,
        partition: TopicPartition | None = None,
    ) -> Response:
        """Sends a request to any broker, and retries until the timeout. check may raise an AttemptError.

        With a partition, the first attempt goes to its leader.
        """
        deadline = time.monotonic() + timeout
        endpoint, definite = (self.leader(partition) if partition else ""), True
        backoff = 0.0
        while True:
            limit = min(deadline - time.monotonic(), _MAX_TIMEOUT)
            if idempotent:
                # Cached metadata is served at once, so a short timeout gets past a frozen broker sooner.
                cached = isinstance(request, GetMetadataRequest) and not request.allow_auto_topic_creation
                limit = min(limit, _METADATA_TIMEOUT if cached else REQUEST_TIMEOUT)
            try:
                result = self.finish(self.start(request, response, endpoint, limit))
                check(result)
                return result
            except AttemptError as error:
                definite &= error.definitely_not_written
                if not error.retriable or not (idempotent or definite):
                    raise BalsaError(error.reason, error.message, definite) from None
                if expired(deadline - error.backoff):
                    message = f"no broker completed the request in time; last error: {error.message}"
                    raise BalsaError("TIMEOUT", message, definite) from None
                if partition:
                    self.partition_failed(partition, error)
                endpoint = error.leader
                backoff = max(error.backoff, min(2 * backoff, _MAX_BACKOFF) if error.is_overload else 0)
                # The last attempt still gets some time.
                self._closed.wait(max(error.backoff, min(backoff, (deadline - time.monotonic()) / 2)))
            except BalsaError as error:
                # Closing the client does not undo an earlier attempt.
                error.definitely_not_written &= definite
                raise

    def refresh(self, topics: Collection[str], timeout: float, create: bool = False) -> GetMetadataResponse:
        # A request without topics would describe all of them.
        request = GetMetadataRequest(topics=list(topics) or ["__groups"], allow_auto_topic_creation=create)
        response = self.request(request, GetMetadataResponse, timeout)
        self.update(topics, response)
        return response

    def update(self, requested: Collection[str], response: GetMetadataResponse) -> None:
        with self._lock:
            foreign = bool(self.id) and response.cluster_id != self.id
            outdated = response.metadata_version < self._version
            if not foreign and not outdated:
                self._store(requested, response)
        if foreign or outdated:
            self.avoid(self._current)
        if foreign and response.cluster_id:
            raise AttemptError(
                "WRONG_CLUSTER",
                f"the broker belongs to cluster {response.cluster_id}, not {self.id}; create a new client to use it",
            )

    def close(self) -> None:
        self._closed.set()
        self._stale.set()
        self._transport.close()
        self._refresher.join()

    def _store(self, requested: Collection[str], response: GetMetadataResponse) -> None:
        self.id, self._version = response.cluster_id, response.metadata_version
        self._brokers = {broker.id: broker.endpoint for broker in response.brokers}
        if not self.single_address:
            advertised = [broker.endpoint for broker in response.brokers if broker.endpoint]
            self._endpoints = list(dict.fromkeys(self._bootstrap + advertised))
        found = {topic.name: topic for topic in response.topics}
        for name in self._watched.intersection(requested):
            if name in response.topic_errors:
                self._denials[name] = of_partition(response.topic_errors[name])
                continue
            self._denials.pop(name, None)
            topic = found.get(name)
            known = None if topic is None else Topic(topic.topic_id, len(topic.partitions))
            if known is None and (name not in self._topics or self._topics[name]):
                log.warning("The cluster has no topic %s", name)
            self._first_seen.setdefault(name, known)
            self._topics[name] = known
            for partition in () if topic is None else topic.partitions:
                key, leader = TopicPartition(name, partition.partition), partition.leader.endpoint
                if leader and leader != self._leaders.get(key):
                    self._refreshes.refill()
                self._leaders[key] = leader

    def avoid(self, endpoint: str) -> None:
        with self._lock:
            if endpoint == self._current:
                index = self._endpoints.index(endpoint) if endpoint in self._endpoints else -1
                self._current = self._endpoints[(index + 1) % len(self._endpoints)]

    def _refresh_forever(self) -> None:
        while not self._closed.is_set():
            self._stale.wait(_METADATA_MAX_AGE)
            with self._lock:
                allowed = self._refreshes.try_acquire(time.monotonic())
            if not allowed:
                self._closed.wait(_MIN_REFRESH_INTERVAL)
                continue
            self._stale.clear()
            if topics := self._watched.copy():
                try:
                    self.refresh(topics, _METADATA_MAX_AGE)
                    self.last_error = None
                except BalsaError as error:
                    if self.last_error is None and not self._closed.is_set():
                        log.warning("Cannot refresh the metadata: %s", error.message)
                    self.last_error = error
                    self.request_refresh()
                self._on_update()
            # Brokers count failed logins, and would soon reject this host for them.
            cannot_log_in = is_authentication_failure(self.last_error)
            self._closed.wait(_METADATA_MAX_AGE if cannot_log_in else _MIN_REFRESH_INTERVAL)
