import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

import grpc

from ._errors import AttemptError, BalsaError, of_call
from ._security import Credentials, Security

Response = TypeVar("Response")

_CHANNEL_OPTIONS = (
    ("grpc.max_receive_message_length", 64 << 20),
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    # Brokers limit calls and memory per connection, so clients do not share connections.
    ("grpc.use_local_subchannel_pool", 1),
)


class Call(Generic[Response]):
    """A request in flight. gRPC cancels it when the last reference is dropped."""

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


class Transport:
    """One gRPC channel per address. Thread-safe."""

    def __init__(self, security: Security | None) -> None:
        self._credentials = None if security is None else Credentials(security)
        self._lock = threading.Lock()
        self._channels: dict[str, Any] = {}
        # Channels with the previous certificates, on which requests in flight can finish.
        self._retired: list[Any] = []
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
        name = request.DESCRIPTOR.name.removesuffix("Request")
        (service,) = request.DESCRIPTOR.file.services_by_name.values()
        with self._lock:
            if self._closed:
                raise BalsaError("CLOSED", "the client is closed; create a new one")
            method = self._channel(endpoint).unary_unary(
                f"/{service.full_name}/{name}", type(request).SerializeToString, getattr(response, "FromString")
            )
            try:
                metadata = self._credentials.metadata() if self._credentials else None
                future = method.future(request, timeout=timeout, metadata=metadata)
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

    def _channel(self, endpoint: str) -> Any:
        if self._credentials and self._credentials.reload():
            for channel in self._retired:
                channel.close()
            self._channels, self._retired = {}, list(self._channels.values())
        if endpoint not in self._channels:
            self._channels[endpoint] = (
                grpc.secure_channel(endpoint, self._credentials.for_channel(), _CHANNEL_OPTIONS)
                if self._credentials
                else grpc.insecure_channel(endpoint, _CHANNEL_OPTIONS)
            )
        return self._channels[endpoint]
