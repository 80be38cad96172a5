import logging
import math
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from google.protobuf.empty_pb2 import Empty

from ._attempt import AttemptTimeout
from ._call import OVERDUE_AFTER, Call, Traffic
from ._channel import PROBE, Channel
from ._errors import AttemptError
from ._window import INITIAL_WINDOW, MAX_FACTOR, MIN_WINDOW, REQUEST_TIMEOUT, TransferWindow
from .v1.fetch_pb2 import FetchRequest
from .v1.queue_pb2 import ReceiveRequest

log = logging.getLogger("balsa")

_MAX_SILENCE = 2.0
_TCP_TIMEOUT = 3.0
_EXTRA_PROBE_TIMEOUT = 3.0
# gRPC reports these without a response from the broker.
_LOCAL_FAILURES = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED")


@dataclass(eq=False)
class _Connection:
    traffic: Traffic
    channel: Channel
    # When it was opened, or last delivered something.
    heard: float
    calls: set[Call[Any]] = field(default_factory=set)
    # Infinite while a probe is in flight.
    next_probe: float = -math.inf
    # When the latest probe was sent, and the latest one that got a response.
    last_probe: float = -math.inf
    confirmed: float = -math.inf
    # The following fields describe the time since heard.
    probed: float | None = None
    # When the broker first responded on another connection after that probe.
    bypassed: float = math.inf
    failed: bool = False
    timed_out: bool = False


class Link:
    """The connections to one broker, and the detection of their failures. See the client contract.

    The caller holds the lock, which must be reentrant. Behind a proxy, each call may reach another broker.
    """

    def __init__(
        self, connect: Callable[[float | None], Channel], lock: AbstractContextManager[Any], may_be_proxy: bool
    ) -> None:
        self.window = TransferWindow()
        self.unreachable = False
        self.heard = -math.inf
        # Since when the connection that was last found dead had been silent at least; for the owner to reset.
        self.lost_since: float | None = None
        self.needed = time.monotonic()
        self._connect = connect
        self._lock = lock
        self._may_be_proxy = may_be_proxy
        self._attempt_timeouts: dict[type, AttemptTimeout] = defaultdict(AttemptTimeout)
        self._connections: dict[Traffic, _Connection] = {}
        # A new connection, which shows whether the broker or only the control connection is silent.
        self._spare: _Connection | None = None
        # Closed when their calls have ended.
        self._retired: list[_Connection] = []
        # Multiples of _MAX_SILENCE: for the broker, and for a connection by the types of its requests. A small
        # response says nothing about the time that a large one needs.
        self._broker_factor = 1
        self._factors: dict[type, float] = {}

    @property
    def in_doubt(self) -> bool:
        return any(connection.probed is not None for connection in self._all())

    def calls(self) -> list[Call[Any]]:
        return [call for each in self._all() for call in each.calls]

    def start(self, call: Call[Any], message: bytes, timeout: float, headers: object) -> None:
        """The window may shorten the timeout of a transfer."""
        traffic = Traffic.of(call.request)
        connection = self._connection(traffic, call.started, self._factors.get(type(call.request), 1))
        call.size, call.transferred_before = len(message), self.window.transferred
        if traffic is not Traffic.CONTROL:
            allowance = self.window.allowance(call.size + sum(each.size for each in connection.calls))
            timeout = min(timeout, call.wait + max(self.window.timeout, allowance))
        call.timeout = timeout
        connection.calls.add(call)
        on_end = partial(self._ended, connection, call)
        call.release = connection.channel.call(_path(call.request), message, timeout, headers, on_end)

    def check(self, now: float, anyone_heard: float) -> None:
        """Probes, and closes the connections that have failed. anyone_heard is the last response of any broker."""
        for connection in self._all():
            for call in [call for call in connection.calls if now >= call.started + call.timeout + OVERDUE_AFTER]:
                error = AttemptError("DEADLINE_EXCEEDED", f"the request to {call.endpoint} timed out", False)
                self._ended(connection, call, error)
            # A recent probe has got through, so neither the link nor the proxy holds the calls up.
            if self._may_be_proxy and now < connection.confirmed + 2 * OVERDUE_AFTER:
                self._abandon_stuck(connection, now)
        for connection in list(self._retired):
            repeatable = all(call.repeatable for call in connection.calls)
            if not connection.calls or (repeatable and self._is_dead(connection, now)):
                self._retired.remove(connection)
                _close(connection, "the connection has stopped delivering", "UNAVAILABLE")
        self._send_probes(now)
        control = self._connections.get(Traffic.CONTROL)
        if control and control.probed is not None:
            self._check_control(control, control.probed, now, anyone_heard)
        else:
            self._drop_spare()
        for connection in list(self._connections.values()):
            if connection.traffic is not Traffic.CONTROL and self._is_dead(connection, now):
                self.window.shrink()
                self._close_dead(connection)

    def excuse(self, pause: float) -> None:
        """Discounts seconds in which this process did not run."""
        for connection in self._all():
            if connection.probed is not None:
                connection.probed += pause
                connection.bypassed += pause

    def close_idle(self, since: float) -> None:
        for connection in list(self._connections.values()):
            if not connection.calls and connection.probed is None and connection.heard < since:
                self._connections.pop(connection.traffic).channel.close()

    def renew(self) -> None:
        """Uses new connections for further calls."""
        self._retired += self._connections.values()
        self._connections = {}
        self._drop_spare()

    def close(self, cause: str, reason: str = "UNAVAILABLE") -> list[threading.Thread | None]:
        self.renew()
        connections, self._retired = self._retired, []
        return [_close(connection, cause, reason) for connection in connections]

    def _all(self) -> list[_Connection]:
        return [*self._connections.values(), *self._retired]

    def _connection(self, traffic: Traffic, now: float, factor: float = 1) -> _Connection:
        if traffic not in self._connections:
            tcp_timeout = _TCP_TIMEOUT * max(1, factor / 2) if traffic is Traffic.DOWNLOAD else None
            self._connections[traffic] = _Connection(traffic, self._connect(tcp_timeout), now)
        return self._connections[traffic]

    def _abandon_stuck(self, connection: _Connection, now: float) -> None:
        awaited = [call for call in connection.calls if not call.done()]
        uploading = self.window.allowance(sum(call.size for call in awaited))
        for call in awaited:
            kind = type(call.request)
            # The records of an abandoned receive stay locked, so it gets twice the time.
            timeout = self._attempt_timeouts[kind].seconds(call.started) * (2 if kind is ReceiveRequest else 1)
            if call.repeatable and kind is not Empty and now >= call.started + call.wait + timeout + uploading:
                # One call stays open, so that a late response can raise the timeout.
                if kind is ReceiveRequest:
                    # It would lock records that no handler gets, so its timeout doubles without a measurement.
                    self._attempt_timeouts[kind].responded(timeout / 2, now)
                elif not any(each.is_stuck and type(each.request) is kind for each in self.calls()):
                    call.release = None
                call.is_stuck = True
                call.abandon("the broker behind that address does not respond")

    def _send_probes(self, now: float) -> None:
        for connection in self._all():
            # Only a probe shows that no response is arriving, which _abandon_stuck needs to know.
            quiet = self._may_be_proxy or now >= connection.heard + OVERDUE_AFTER
            overdue = quiet and any(call.is_overdue(now) for call in connection.calls)
            if overdue or connection.failed or connection.probed is not None:
                self._probe(connection, now)
        if (self.unreachable or self.in_doubt) and now >= self.heard + OVERDUE_AFTER:
            self._probe(self._connection(Traffic.CONTROL, now), now)

    def _probe(self, connection: _Connection, now: float) -> None:
        def ended(is_extra: bool, outcome: bytes | AttemptError) -> None:
            with self._lock:
                if not is_extra:
                    connection.next_probe = now + OVERDUE_AFTER
                self._observe(connection, outcome)
                if _is_response(outcome):
                    connection.confirmed = max(connection.confirmed, now)
                if isinstance(outcome, bytes) and connection.heard < now + OVERDUE_AFTER:
                    # The probe did not wait behind the earlier requests, so they wait at the broker.
                    for call in connection.calls:
                        call.arrived |= call.started < now

        if connection.probed is None:
            connection.probed = now
        if now >= connection.next_probe:
            connection.next_probe, connection.last_probe = math.inf, now
            connection.channel.probe(partial(ended, False))
        elif self._may_be_proxy and now >= connection.last_probe + OVERDUE_AFTER:
            # The probe in flight may have reached a frozen broker.
            connection.last_probe = now
            connection.channel.probe(partial(ended, True), _EXTRA_PROBE_TIMEOUT)

    def _check_control(self, control: _Connection, probed: float, now: float, anyone_heard: float) -> None:
        # A short pause of the broker must not turn an administrative change into an error.
        if now < probed + REQUEST_TIMEOUT and not all(call.repeatable for call in control.calls):
            return
        if self._is_dead(control, now):
            # A firewall usually forgets both, and a silent data connection cannot be told from a slow one.
            for connection in list(self._connections.values()):
                if connection.heard <= probed or connection.probed is not None:
                    self._close_dead(connection)
            if self._spare and self._spare.probed is None:
                self._connections[Traffic.CONTROL], self._spare = self._spare, None
        elif self.heard < probed:
            silent = now >= probed + _MAX_SILENCE * self._broker_factor
            # A response that was already on its way does not show that this client still has a network.
            if not silent or anyone_heard < probed + OVERDUE_AFTER or (self.unreachable and not self.calls()):
                self._probe_on_spare(probed, now)
                return
            self.unreachable = True
            self._broker_factor = min(2 * self._broker_factor, MAX_FACTOR)
            self.close("the broker does not respond")

    def _probe_on_spare(self, probed: float, now: float) -> None:
        # TCP repeats an attempt to connect ever more slowly.
        if self._spare and now >= self._spare.heard + _MAX_SILENCE:
            self._drop_spare()
        if not self._spare and now >= probed + OVERDUE_AFTER:
            self._spare = _Connection(Traffic.CONTROL, self._connect(None), now)
            self._probe(self._spare, now)

    def _drop_spare(self) -> None:
        if self._spare:
            self._spare.channel.close()
            self._spare = None

    def _is_dead(self, connection: _Connection, now: float) -> bool:
        # A broker that resumes after a pause responds on its connections in any order.
        if connection.probed is None or now < connection.bypassed + OVERDUE_AFTER:
            return False
        if connection.timed_out:
            return True
        size = sum(call.size for call in connection.calls)
        factor = max((self._factors.get(type(call.request), 1) for call in connection.calls), default=1)
        if connection.traffic is Traffic.DOWNLOAD:
            # The probe may wait behind one record of any size. Only a large fetch is worth repeating smaller.
            size = sum(call.request.max_bytes for call in connection.calls if isinstance(call.request, FetchRequest))
            # A load balancer acknowledges the packets for a frozen broker, so there any fetch is, once.
            if size <= (0 if self._may_be_proxy and factor == 1 else INITIAL_WINDOW):
                return False
        return now >= connection.probed + factor * _MAX_SILENCE + self.window.allowance(size)

    def _close_dead(self, connection: _Connection) -> None:
        self._double_factors({type(call.request) for call in connection.calls})
        self.lost_since = connection.probed or self.lost_since
        del self._connections[connection.traffic]
        _close(connection, "the connection has stopped delivering", "UNAVAILABLE")

    def _double_factors(self, kinds: set[type]) -> None:
        for kind in kinds:
            self._factors[kind] = min(2 * self._factors.get(kind, 1), MAX_FACTOR)

    def _observe(self, connection: _Connection, outcome: bytes | AttemptError) -> None:
        if isinstance(outcome, AttemptError) and not _is_response(outcome):
            connection.failed |= outcome.reason == "UNAVAILABLE"
            return
        self.heard = connection.heard = time.monotonic()
        self.unreachable = connection.failed = connection.timed_out = False
        connection.probed, connection.bypassed = None, math.inf
        for other in self._all():
            if other.probed is not None:
                other.bypassed = min(other.bypassed, self.heard)

    def _ended(self, connection: _Connection, call: Call[Any], outcome: bytes | AttemptError) -> None:
        try:
            result = call.response_type.FromString(outcome) if isinstance(outcome, bytes) else outcome
        except Exception as error:
            result = outcome = AttemptError("INTERNAL", f"the response of {call.endpoint} is invalid: {error}", False)
        with self._lock:
            if call not in connection.calls:
                return
            connection.calls.remove(call)
            self._observe(connection, outcome)
            if _is_response(outcome):
                self._attempt_timeouts[type(call.request)].responded(self.heard - call.started - call.wait, self.heard)
            if call.is_stuck:
                return
            if isinstance(outcome, bytes):
                self._measure(connection.traffic, call, len(outcome), getattr(result, "waited_ms", None))
            elif connection.traffic is not Traffic.CONTROL:
                self._transfer_failed(connection, call, outcome)
        call.complete(result)

    def _measure(self, traffic: Traffic, call: Call[Any], received: int, waited_ms: int | None) -> None:
        elapsed, wait, size = self.heard - call.started, call.wait, max(call.size, received)
        if waited_ms:
            elapsed, wait = elapsed - waited_ms / 1000, 0.0
        self._broker_factor = 1
        self._factors[type(call.request)] = min(max(1, elapsed - wait), MAX_FACTOR) if size > MIN_WINDOW else 1
        if traffic is not Traffic.CONTROL:
            self.window.completed(size, call.transferred_before, elapsed, wait)

    def _transfer_failed(self, connection: _Connection, call: Call[Any], error: AttemptError) -> None:
        if error.reason == "DEADLINE_EXCEEDED":
            self.window.expired(call.timeout - call.wait)
            connection.timed_out = time.monotonic() >= connection.bypassed + _MAX_SILENCE
        elif error.reason == "UNAVAILABLE" and connection.bypassed < math.inf:
            # TCP has given up although the broker responds, perhaps because of a long queue on the link.
            if self._connections.get(connection.traffic) is connection:
                self.window.shrink()
                self._double_factors({type(call.request)})
                self._retired.append(self._connections.pop(connection.traffic))


def _is_response(outcome: bytes | AttemptError) -> bool:
    return isinstance(outcome, bytes) or outcome.reason not in _LOCAL_FAILURES


def _path(request: Any) -> str:
    if isinstance(request, Empty):
        return PROBE
    (service,) = request.DESCRIPTOR.file.services_by_name.values()
    return f"/{service.full_name}/{request.DESCRIPTOR.name.removesuffix('Request')}"


def _close(connection: _Connection, cause: str, reason: str) -> threading.Thread | None:
    calls, connection.calls = connection.calls, set()
    for call in calls:
        log.debug("Abandoning a %s to %s: %s", type(call.request).__name__, call.endpoint, cause)
        call.abandon(cause, reason)
    return connection.channel.close()
