import math
import threading
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from ._call import OVERDUE_AFTER, Call, Response
from ._channel import Channel
from ._errors import AttemptError, BalsaError
from ._link import Link
from ._security import Credentials, Security
from ._window import TransferWindow

# Headers are limited, and brokers ignore the rest.
_MAX_CLIENT_ID_CHARS = 256
# The client stops probing a broker that it has not needed for this time.
_FORGET_AFTER = 60.0
_CLOSE_TIMEOUT = 1.0


class Transport:
    """One link per address. Thread-safe."""

    def __init__(self, security: Security | None, client_id: str, single_address: bool) -> None:
        self._single_address = single_address
        self._headers = [("balsa-client-id-bin", client_id[:_MAX_CLIENT_ID_CHARS].encode())] if client_id else []
        self._credentials = None if security is None else Credentials(security)
        self._lock = threading.RLock()
        self._links: dict[str, Link] = {}
        self._checked = time.monotonic()
        self._closed = False

    def start(
        self,
        endpoint: str,
        request: Any,
        response: type[Response],
        timeout: float,
        on_done: Callable[[], None] | None = None,
    ) -> Call[Response]:
        """Calls the method that takes this type of request. on_done runs on any thread and must not block."""
        message = request.SerializeToString()
        with self._lock:
            if self._closed:
                raise BalsaError("CLOSED", "the client is closed; create a new one")
            if self._credentials and self._credentials.reload():
                self.renew()
            call = Call(endpoint, request, response, time.monotonic(), on_done)
            try:
                credentials = self._credentials.metadata() if self._credentials else ()
                self._link(endpoint).start(call, message, timeout, (*self._headers, *credentials))
            except AttemptError as error:
                call.complete(error)
        return call

    def result(self, call: Call[Response]) -> Response:
        """Waits for the response. Raises AttemptError."""
        try:
            return call.result()
        except AttemptError as error:
            raise (self._credentials.explain(error, call.endpoint) if self._credentials else error) from None

    def window(self, endpoint: str) -> TransferWindow:
        with self._lock:
            return self._link(endpoint).window

    def is_unreachable(self, endpoint: str) -> bool:
        """The question keeps the probes going."""
        if (link := self._links.get(endpoint)) is None:
            return False
        link.needed = time.monotonic()
        return link.unreachable

    def check(self, now: float) -> tuple[list[Call[Any]], set[str]]:
        """Detects failures; call it several times per second. Returns the overdue calls, and the brokers in doubt."""
        with self._lock:
            pause, self._checked = now - self._checked - OVERDUE_AFTER, now
            heard = max((link.heard for link in self._links.values()), default=-math.inf)
            for endpoint, link in list(self._links.items()):
                link.excuse(max(pause, 0))
                link.check(now, heard)
                if link.lost_since is not None:
                    # What made a firewall forget one connection has probably affected the others.
                    for other in self._links.values():
                        other.close_idle(link.lost_since)
                    link.lost_since = None
                if link.in_doubt and now >= link.needed + _FORGET_AFTER and not link.calls():
                    self._links.pop(endpoint).close("")
            overdue = [call for link in self._links.values() for call in link.calls() if call.is_overdue(now)]
            doubted = {endpoint for endpoint, link in self._links.items() if link.in_doubt and not link.unreachable}
            return overdue, doubted.union(call.endpoint for call in overdue)

    def renew(self) -> None:
        """Uses new connections for further calls."""
        with self._lock:
            for link in self._links.values():
                link.renew()

    def close(self) -> None:
        with self._lock:
            self._closed = True
            links, self._links = self._links, {}
            closing = [thread for link in links.values() for thread in link.close("the client is closed", "CANCELLED")]
        deadline = time.monotonic() + _CLOSE_TIMEOUT
        for thread in filter(None, closing):
            thread.join(deadline - time.monotonic())

    def _link(self, endpoint: str) -> Link:
        if endpoint not in self._links:
            self._links[endpoint] = Link(partial(self._connect, endpoint), self._lock, self._single_address)
        self._links[endpoint].needed = time.monotonic()
        return self._links[endpoint]

    def _connect(self, endpoint: str, tcp_timeout: float | None) -> Channel:
        return Channel(endpoint, self._credentials and self._credentials.for_channel(), tcp_timeout)
