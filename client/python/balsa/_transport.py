import threading
from collections.abc import Callable
from typing import Any, Generic, TypeVar

import grpc

from ._errors import AttemptError, BalsaError, of_call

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

    def __init__(self, future: Any, endpoint: str) -> None:
        self._future = future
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
            raise of_call(error, self.endpoint) from None


class Transport:
    """One gRPC channel per address. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._channels: dict[str, Any] = {}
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
            if endpoint not in self._channels:
                self._channels[endpoint] = grpc.insecure_channel(endpoint, _CHANNEL_OPTIONS)
            method = self._channels[endpoint].unary_unary(
                f"/{service.full_name}/{name}", type(request).SerializeToString, getattr(response, "FromString")
            )
            future = method.future(request, timeout=timeout)
        if on_done is not None:
            notify = on_done
            future.add_done_callback(lambda _: notify())
        return Call(future, endpoint)

    def close(self) -> None:
        with self._lock:
            self._closed = True
            channels = list(self._channels.values())
            self._channels.clear()
        for channel in channels:
            channel.close()
