import logging
import math
import random
import threading
import time
from collections.abc import Callable, Collection, Iterable
from typing import Any, NamedTuple

from google.protobuf.empty_pb2 import Empty

from ._call import Call, Response, Traffic
from ._deadline import expired
from ._errors import AttemptError, BalsaError, is_authentication_failure, of_partition
from ._leaders import Leaders
from ._monitor import Monitor, coordinator_search, subject_of
from ._progress import ProgressLog
from ._records import TopicPartition
from ._security import Security
from ._transport import Transport
from ._window import MAX_FACTOR, REQUEST_TIMEOUT, TransferWindow
from ._urls import check_addresses
from .v1.metadata_pb2 import GetMetadataRequest, GetMetadataResponse

log = logging.getLogger("balsa")

_MAX_TIMEOUT = 86_400.0
_RECONNECT_INTERVAL = 2.0
_MAX_RECONNECT_INTERVAL = 30.0
_COORDINATOR_MAX_AGE = 10.0
_MAX_BACKOFF = 1.0
_PROBE_ROUNDS = 3
_PROBES_PER_ROUND = 8
_PROBE_ROUND_TIMEOUT = 2.0
# With its id, stands for the address of a broker that lacks this client's listener.
_UNLISTED = "broker "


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
        check_addresses(self._bootstrap)
        if not self._bootstrap or not all(address.rpartition(":")[2].isdigit() for address in self._bootstrap):
            raise ValueError(f"bootstrap is {bootstrap!r}; use one or more host:port")
        self.id = ""
        self.single_address = single_address
        self.progress = ProgressLog()
        # The latest search for a coordinator, by the type of its response. A client mostly uses one of each kind.
        self._searches: dict[type, Call[Any]] = {}
        # The name and the coordinator's term of the latest subject of each kind.
        self._terms: dict[str, tuple[str, int]] = {}
        # The latest backoff of each type of request that brokers are rejecting with THROTTLED.
        self._throttled: dict[type, float] = {}
        # The partitions for which the latest metadata named no leader.
        self.leaderless: set[TopicPartition] = set()
        self._transport = Transport(security, client_id, single_address)
        self._lock = threading.Lock()
        self._endpoints = list(self._bootstrap)
        self._current = random.choice(self._bootstrap)
        self._version = -1
        self._watched: set[str] = set()
        self._topics: dict[str, Topic | None] = {}
        self._first_seen: dict[str, Topic | None] = {}
        self._denials: dict[str, BalsaError] = {}
        self._leaders = Leaders()
        self._brokers: dict[int, str] = {}
        self._reconnected = -math.inf
        self._reconnect_interval = _RECONNECT_INTERVAL
        self._closed = threading.Event()
        self._monitor = Monitor(self, self._transport, on_update)
        self._monitor.start()

    @property
    def last_error(self) -> BalsaError | None:
        """The error of the latest refresh in the background."""
        return self._monitor.last_error

    def watched(self) -> set[str]:
        return self._watched

    def watch(self, topics: Iterable[str], replace: bool = False) -> None:
        with self._lock:
            self._watched = set(topics) if replace else self._watched.union(topics)
            for dropped in self._topics.keys() - self._watched:
                del self._topics[dropped], self._first_seen[dropped]
                self._leaders.forget(dropped)
            self._denials = {name: error for name, error in self._denials.items() if name in self._watched}
        self._monitor.allow_refreshes()
        self.request_refresh()

    def request_refresh(self) -> None:
        self._monitor.request_refresh()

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
        leader = self._leaders.endpoint(partition)
        if not leader:
            self.progress.stalled([partition], self._current, self.last_error or "no leader is known")
            self.request_refresh()
        return leader

    def endpoint(self, broker: int) -> str:
        """Returns a broker's advertised address, or an empty string."""
        return self._brokers.get(broker, "")

    def moved_since(self, started: float, partitions: Iterable[TopicPartition]) -> bool:
        with self._lock:
            return self._leaders.moved_since(started, partitions)

    def is_forwarded(self, endpoint: str) -> bool:
        """Whether the requests for this broker go through any broker."""
        has_address = endpoint and not endpoint.startswith(_UNLISTED)
        return self.single_address or not has_address or self._transport.is_unreachable(endpoint)

    def via(self, endpoint: str) -> str:
        """Returns the address that takes the requests for a broker, or for any broker if endpoint is empty."""
        if not self.is_forwarded(endpoint):
            return endpoint
        if self._transport.is_unreachable(current := self._current):
            self.avoid(current)
        return self._current

    def after(self, endpoint: str, doubted: Collection[str] = ()) -> str:
        """Returns the next address in turn, if possible one that is neither unreachable nor doubted."""
        endpoints = self._endpoints
        start = endpoints.index(endpoint) + 1 if endpoint in endpoints else 0
        in_turn = endpoints[start:] + endpoints[:start]
        return min(in_turn, key=lambda each: (self._transport.is_unreachable(each), each in doubted))

    def avoid(self, endpoint: str, error: AttemptError | None = None) -> None:
        """Sends the requests for any broker to another one."""
        now = time.monotonic()
        with self._lock:
            if endpoint == self._current:
                self._current = self.after(endpoint)
            # Behind a load balancer, only a new connection leads to another broker.
            cut_off = error is None or error.reason in ("NO_LEADER", "QUORUM_LOST", "NOT_LEADER", "NOT_COORDINATOR")
            if not (cut_off and self._current == endpoint and self.single_address):
                return
            if now < self._reconnected + self._reconnect_interval:
                return
            lasting = now < self._reconnected + 2 * _MAX_RECONNECT_INTERVAL
            longer = min(2 * self._reconnect_interval, _MAX_RECONNECT_INTERVAL)
            self._reconnected, self._reconnect_interval = now, longer if lasting else _RECONNECT_INTERVAL
        self._transport.renew()

    def window(self, endpoint: str) -> TransferWindow:
        return self._transport.window(self.via(endpoint))

    def partition_failed(self, partition: TopicPartition, error: AttemptError, broker: str) -> None:
        """broker is the address to which the request went."""
        self.progress.stalled([partition], broker, error)
        if error.reason == "THROTTLED":
            return
        with self._lock:
            known = self._leaders.endpoint(partition)
            hinted = self._leaders.learn(partition, error.leader, error.leader_term, time.monotonic())
        if not hinted or error.leader == known:
            if error.retriable:
                self.avoid(broker, error)
            self.request_refresh()

    def start(
        self,
        request: Any,
        response: type[Response],
        endpoint: str = "",
        timeout: float = REQUEST_TIMEOUT,
        on_done: Callable[[], None] | None = None,
        partitions: Collection[TopicPartition] = (),
    ) -> Call[Response]:
        """Sends one request, by default to its coordinator or to any broker.

        It fails early if it is overdue and one of the partitions moves.
        A request that carries or asks for records also has the timeout of its transfer window.
        """
        if "cluster_id" in request.DESCRIPTOR.fields_by_name:
            request.cluster_id = self.id
        endpoint = self.via(endpoint or self._coordinator(request))
        call = self._transport.start(endpoint, request, response, timeout, on_done)
        call.partitions = partitions
        if (subject := subject_of(request)) and (known := self._terms.get(subject[0])) and known[0] == subject[1]:
            call.coordinator_term = known[1]
        return call

    def finish(self, call: Call[Response]) -> Response:
        """Waits for the response. After a retriable error, requests for any broker go to another one."""
        subjects = [" ".join(subject)] if (subject := subject_of(call.request)) else []
        try:
            response = self._transport.result(call)
        except AttemptError as error:
            if error.reason == "THROTTLED":
                longer = min(2 * self._throttled.get(type(call.request), 0), _MAX_BACKOFF)
                error.backoff = self._throttled[type(call.request)] = max(error.backoff, longer)
            if error.retriable or error.reason == "TLS_HANDSHAKE_FAILED":
                self.progress.stalled(subjects, call.endpoint, error)
                self.avoid(call.endpoint, None if call.is_stuck else error)
                if subject:
                    self._searches.clear()
                    if call.coordinator_term is not None:
                        self._terms[subject[0]] = subject[1], call.coordinator_term
            raise
        self._throttled.pop(type(call.request), None)
        self.progress.succeeded(subjects)
        return response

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

        With a partition, the attempts go to its leader.
        """
        return self._retry(request, response, timeout, idempotent, check, partition)[0]

    @staticmethod
    def metadata_request(topics: Collection[str], create: bool = False) -> GetMetadataRequest:
        # A request without topics would describe all of them.
        return GetMetadataRequest(topics=list(topics) or ["__groups"], allow_auto_topic_creation=create)

    def refresh(self, topics: Collection[str], timeout: float, create: bool = False) -> GetMetadataResponse:
        response, broker = self._retry(self.metadata_request(topics, create), GetMetadataResponse, timeout)
        self.update(topics, response, broker)
        return response

    def update(self, requested: Collection[str], response: GetMetadataResponse, broker: str) -> None:
        with self._lock:
            foreign = bool(self.id) and response.cluster_id != self.id
            outdated = response.metadata_version < self._version
            informed = not foreign and not outdated and self._store(requested, response)
        if not informed:
            self.avoid(broker)
        if foreign and response.cluster_id:
            raise AttemptError(
                "WRONG_CLUSTER",
                f"the broker belongs to cluster {response.cluster_id}, not {self.id}; create a new client to use it",
            )

    def close(self) -> None:
        self._closed.set()
        self._monitor.close()

    def _coordinator(self, request: Any) -> str:
        """Returns the address of a request's coordinator. Until that is found, it is empty, and any broker forwards."""
        if self.single_address or not (subject := subject_of(request)) or not (wanted := coordinator_search(subject)):
            return ""
        query, response = wanted
        search = self._searches.get(response)
        if search and search.request != query:
            search = None
        if not search or expired(search.started + _COORDINATOR_MAX_AGE):
            self._searches[response] = self._transport.start(self.via(""), query, response, REQUEST_TIMEOUT, None)
        if not search or not search.done():
            return ""
        try:
            coordinator = search.result().coordinator
        except AttemptError:
            return ""
        self._terms[subject[0]] = subject[1], coordinator.leader_epoch
        return str(coordinator.endpoint)

    def _retry(
        self,
        request: Any,
        response: type[Response],
        timeout: float,
        idempotent: bool = True,
        check: Callable[[Response], None] = lambda _: None,
        partition: TopicPartition | None = None,
    ) -> tuple[Response, str]:
        """Also returns the address that responded."""
        deadline = time.monotonic() + timeout
        partitions = [partition] if partition else []
        hint, broker, definite, backoff, factor = "", "", True, 0.0, 1
        while True:
            if self.single_address and not idempotent:
                self._await_healthy_proxy(deadline)
            limit = min(deadline - time.monotonic(), _MAX_TIMEOUT)
            if idempotent and Traffic.of(request) is Traffic.CONTROL:
                limit = min(limit, factor * REQUEST_TIMEOUT)
            try:
                endpoint = self.leader(partition) if partition else hint
                call = self.start(request, response, endpoint, limit, partitions=partitions)
                broker, call.repeatable = call.endpoint, idempotent
                result = self.finish(call)
                check(result)
                self.progress.succeeded(partitions)
                return result, broker
            except AttemptError as error:
                definite &= error.definitely_not_written
                if not error.retriable or not (idempotent or definite):
                    raise BalsaError(error.reason, error.message, definite) from None
                if expired(deadline - error.backoff):
                    message = f"no broker completed the request in time; last error: {error.message}"
                    raise BalsaError("TIMEOUT", message, definite) from None
                if partition:
                    self.partition_failed(partition, error, broker)
                self.avoid(broker, error)
                if error.reason == "DEADLINE_EXCEEDED":
                    factor = min(2 * factor, MAX_FACTOR)
                # A broker that is cut off may keep naming itself, or another that names it.
                hint = "" if hint else error.leader
                backoff = max(error.backoff, min(2 * backoff, _MAX_BACKOFF) if error.is_overload else 0)
                # The last attempt still gets some time.
                self._closed.wait(max(error.backoff, min(backoff, (deadline - time.monotonic()) / 2)))
            except BalsaError as error:
                # Closing the client does not undo an earlier attempt.
                error.definitely_not_written &= definite
                raise

    def _await_healthy_proxy(self, deadline: float) -> None:
        """Precedes a call that is unsafe to abandon. A proxy needs time, or failed calls, to notice a frozen broker."""
        timeout = min(_PROBE_ROUND_TIMEOUT, (deadline - time.monotonic()) / (2 * _PROBE_ROUNDS))
        for _ in range(_PROBE_ROUNDS):
            probes = [self.start(Empty(), Empty, "", timeout) for _ in range(_PROBES_PER_ROUND)]
            reasons = set()
            for probe in probes:
                try:
                    probe.result()
                except AttemptError as error:
                    reasons.add(error.reason)
            if reasons.isdisjoint({"DEADLINE_EXCEEDED", "UNAVAILABLE"}):
                return

    def _store(self, requested: Collection[str], response: GetMetadataResponse) -> bool:
        """Returns whether the broker knows the controller and the latest leaders."""
        now, informed, leaderless = time.monotonic(), response.controller_id >= 0, set()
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
            former = self._topics.get(name)
            if known and (former is None or former.id != known.id):
                self._leaders.forget(name)
            for partition in () if topic is None else topic.partitions:
                key, leader = TopicPartition(name, partition.partition), partition.leader
                endpoint = leader.endpoint or (f"{_UNLISTED}{leader.leader_id}" if leader.leader_id >= 0 else "")
                is_news = endpoint != self._leaders.endpoint(key)
                if not self._leaders.learn(key, endpoint, leader.leader_epoch, now):
                    informed = False
                elif is_news:
                    self._monitor.allow_refreshes()
                if not endpoint:
                    leaderless.add(key)
            self._topics[name] = known
        self.leaderless = leaderless
        return informed
