import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

import grpc

from ._errors import AttemptError, BalsaError, of_call
from ._security import Credentials, Security

Response = TypeVar("Response")

_CHANNEL_OPTIONS = (
    ("grpc.max_receive_message_length", 128 << 20),
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    # Brokers limit calls and memory per connection, so clients do not share connections.
    ("grpc.use_local_subchannel_pool", 1),
)
# Headers are limited, and brokers ignore the rest.
_MAX_CLIENT_ID_CHARS = 256
_RECONNECT_TIMEOUT = 30.0


class Call(Generic[Response]):
    """A request in flight."""

    def __init__(self, future: Any, endpoint: str, credentials: Credentials | None) -> None:
        self._future = future
        self._credentials = credentials
        self.endpoint = endpoint

    def done(self) -> bool:
        return bool(self._future.done())

    def cancel(self) -> None:
        self._future.cancel()

    def result(self) -> Response:
        """Waits for the response. Raises AttemptError."""
        try:
            response: Response = self._future.result()
            return response
        except grpc.FutureCancelledError:
            raise AttemptError("CANCELLED", "the request was cancelled", False) from None
        except grpc.RpcError as error:
            failure = of_call(error, self.endpoint)
            raise (self._credentials.explain(failure, self.endpoint) if self._credentials else failure) from None


class _Channel:
    """A gRPC channel that keeps reconnecting after a failure.

    gRPC serves a channel's sockets only while a call waits on it, and otherwise every five seconds. Calls on a failed
    channel end at once, so each step of a handshake would take that long. A call that waits for the connection avoids
    this. See findings/grpc-python-reconnects-slowly.sh.
    """

    def __init__(self, channel: Any) -> None:
        self._channel = channel
        self._failed = False
        self._reconnecting: Any = None

    def start(self, request: Any, response: Any, timeout: float, metadata: object) -> Any:
        if self._failed and (self._reconnecting is None or self._reconnecting.done()):
            self._failed = False
            health = self._channel.unary_unary("/grpc.health.v1.Health/Check")
            self._reconnecting = health.future(b"", timeout=_RECONNECT_TIMEOUT, wait_for_ready=True)
        (service,) = request.DESCRIPTOR.file.services_by_name.values()
        path = f"/{service.full_name}/{request.DESCRIPTOR.name.removesuffix('Request')}"
        method = self._channel.unary_unary(path, type(request).SerializeToString, response.FromString)
        future = method.future(request, timeout=timeout, metadata=metadata)
        future.add_done_callback(self._observe)
        return future

    def close(self) -> None:
        self._channel.close()

    def _observe(self, future: Any) -> None:
        self._failed = future.code() is grpc.StatusCode.UNAVAILABLE


class Transport:
    """One gRPC channel per address. Thread-safe."""

    def __init__(self, security: Security | None, client_id: str) -> None:
        self._headers = [("balsa-client-id-bin", client_id[:_MAX_CLIENT_ID_CHARS].encode())] if client_id else []
        self._credentials = None if security is None else Credentials(security)
        self._lock = threading.Lock()
        self._channels: dict[str, _Channel] = {}
        # Channels with the previous certificates, on which requests in flight can finish.
        self._retired: list[_Channel] = []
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
        with self._lock:
            if self._closed:
                raise BalsaError("CLOSED", "the client is closed; create a new one")
            channel = self._channel(endpoint)
            try:
                credentials = self._credentials.metadata() if self._credentials else None
                future = channel.start(request, response, timeout, (*self._headers, *(credentials or ())))
            except AttemptError as error:
                future = Future()
                future.set_exception(error)
        if on_done is not None:
            notify = on_done
            future.add_done_callback(lambda _: notify())
        return Call(future, endpoint, self._credentials)

    def close(self) -> None:
        with self._lock:
            self._closed = True
            channels = [*self._channels.values(), *self._retired]
            self._channels, self._retired = {}, []
        for channel in channels:
            channel.close()

    def _channel(self, endpoint: str) -> _Channel:
        if self._credentials and self._credentials.reload():
            for channel in self._retired:
                channel.close()
            self._channels, self._retired = {}, list(self._channels.values())
        if endpoint not in self._channels:
            self._channels[endpoint] = _Channel(
                grpc.secure_channel(endpoint, self._credentials.for_channel(), _CHANNEL_OPTIONS)
                if self._credentials
                else grpc.insecure_channel(endpoint, _CHANNEL_OPTIONS)
            )
        return self._channels[endpoint]
