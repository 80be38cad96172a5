import threading
from collections.abc import Callable
from typing import Any

import grpc

from ._errors import AttemptError, of_call

_OPTIONS = {
    "grpc.max_receive_message_length": 128 << 20,
    "grpc.keepalive_time_ms": 20_000,
    "grpc.keepalive_timeout_ms": 120_000,
    "grpc.http2.ping_timeout_ms": 120_000,
    "grpc.http2.settings_timeout": 120_000,
    "grpc.http2.max_pings_without_data": 0,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1_000,
    # Otherwise all channels to a broker would share one connection.
    "grpc.use_local_subchannel_pool": 1,
}
# The largest value that does not turn keepalive off.
_NO_PINGS_MS = 2**31 - 2
PROBE = "/grpc.health.v1.Health/Check"
_PROBE_TIMEOUT = 120.0

OnEnd = Callable[[bytes | AttemptError], None]


class Channel:
    """One gRPC connection, which carries encoded messages. Callbacks run on any thread, also the caller's.

    With a tcp_timeout, Linux closes the connection if sent bytes stay unacknowledged for so many seconds.
    """

    def __init__(self, endpoint: str, credentials: object, tcp_timeout: float | None) -> None:
        options = dict(_OPTIONS)
        if tcp_timeout:
            # gRPC takes TCP_USER_TIMEOUT from the timeout of pings, which a ping behind a slow response would miss.
            options |= {"grpc.keepalive_time_ms": _NO_PINGS_MS, "grpc.keepalive_timeout_ms": int(tcp_timeout * 1000)}
        self._endpoint = endpoint
        self._channel = (
            grpc.secure_channel(endpoint, credentials, tuple(options.items()))
            if credentials
            else grpc.insecure_channel(endpoint, tuple(options.items()))
        )

    def call(self, path: str, message: bytes, timeout: float, headers: object, on_end: OnEnd) -> Callable[[], object]:
        """Returns a function that cancels the call."""
        return self._observe(self._channel.unary_unary(path).future(message, timeout, headers), on_end)

    def probe(self, on_end: OnEnd, timeout: float = _PROBE_TIMEOUT) -> None:
        """Waits for a failed connection to return.

        That also makes gRPC serve its socket, which it otherwise does only every five seconds. See
        findings/grpc-python-reconnects-slowly.sh.
        """
        self._observe(self._channel.unary_unary(PROBE).future(b"", timeout, wait_for_ready=True), on_end)

    def close(self) -> threading.Thread | None:
        """Returns the thread that waits for the callbacks, and for a write to a blocked socket."""
        closing = threading.Thread(target=self._channel.close, name="balsa-close", daemon=True)
        try:
            closing.start()
        except RuntimeError:
            # The interpreter is exiting, or has no threads left. gRPC closes a channel when it is collected.
            return None
        return closing

    def _observe(self, future: Any, on_end: OnEnd) -> Callable[[], object]:
        future.add_done_callback(
            lambda done: on_end(done.result() if done.code() is grpc.StatusCode.OK else of_call(done, self._endpoint))
        )
        cancel: Callable[[], object] = future.cancel
        return cancel
