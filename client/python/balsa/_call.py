import enum
import threading
from collections.abc import Callable, Collection
from typing import Any, Generic, TypeVar

from ._errors import AttemptError
from ._records import TopicPartition

Response = TypeVar("Response")

OVERDUE_AFTER = 0.5


class Traffic(enum.Enum):
    """Selects the connection of a call. No client both uploads and downloads, so it has two per broker."""

    CONTROL = enum.auto()
    UPLOAD = enum.auto()
    DOWNLOAD = enum.auto()

    @staticmethod
    def of(request: Any) -> "Traffic":
        if (name := request.DESCRIPTOR.name) in ("ProduceRequest", "WriteTransactionRequest"):
            return Traffic.UPLOAD
        return Traffic.DOWNLOAD if name in ("FetchRequest", "ReceiveRequest") else Traffic.CONTROL


class Call(Generic[Response]):
    """A request in flight. It can end before gRPC has released it, which takes long on a blocked socket."""

    def __init__(
        self, endpoint: str, request: Any, response: type[Response], now: float, on_done: Callable[[], None] | None
    ) -> None:
        self.endpoint = endpoint
        self.request = request
        self.response_type = response
        self.started = now
        # The seconds for which the broker may hold the request.
        self.wait: float = (getattr(request, "max_wait_ms", 0) or getattr(request, "wait_ms", 0)) / 1000
        # Set by the link.
        self.size = 0
        self.arrived = False
        self.timeout = 0.0
        self.is_stuck = False
        self.transferred_before = 0
        self.release: Callable[[], object] | None = None
        # Set by the cluster: whose leaders the call depends on, and the known term of its coordinator.
        self.partitions: Collection[TopicPartition] = ()
        self.coordinator_term: int | None = None
        self.repeatable = True
        self._on_done = on_done
        self._outcomes: list[Response | AttemptError] = []
        self._done = threading.Event()

    def done(self) -> bool:
        return self._done.is_set()

    def is_overdue(self, now: float) -> bool:
        return not self.done() and now >= self.started + self.wait + OVERDUE_AFTER

    def complete(self, outcome: Response | AttemptError) -> None:
        """Any thread may call this. The first outcome counts."""
        self._outcomes.append(outcome)
        self._done.set()
        release, self.release = self.release, None
        if release:
            release()
        if self._on_done:
            self._on_done()

    def abandon(self, cause: str, reason: str = "UNAVAILABLE", leader: str = "") -> None:
        error = AttemptError(reason, f"the request to {self.endpoint} failed: {cause}", False)
        error.leader = leader
        self.complete(error)

    def cancel(self) -> None:
        self.abandon("it was cancelled", "CANCELLED")

    def result(self) -> Response:
        """Waits for the response. Raises AttemptError."""
        self._done.wait()
        if isinstance(outcome := self._outcomes[0], AttemptError):
            raise outcome
        return outcome
