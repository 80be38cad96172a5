from collections import deque
from dataclasses import dataclass
from typing import NamedTuple

from ._delivery import Acknowledgement, Delivery
from ._errors import AttemptError

# The prefetch is what the handlers finish in this time.
_PREFETCH_SECONDS = 0.05
_MAX_WAITING_SECONDS = 1.0
_MAX_UNCONFIRMED = 1_000


@dataclass(eq=False, slots=True)
class Held:
    delivery: Delivery
    # When it arrived, and later when its handler started.
    since: float
    renew_at: float
    finished: bool = False
    lost: bool = False


class Outgoing(NamedTuple):
    held: Held
    acknowledgement: Acknowledgement
    since: float


class HeldRecords:
    """The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock, I/O or locking."""

    def __init__(self, concurrency: int, retry_for: float) -> None:
        self.requesting = False
        self._concurrency = concurrency
        self._retry_for = retry_for
        self._all: set[Held] = set()
        self._waiting: deque[Held] = deque()
        self._finished: list[Outgoing] = []
        self._retries: list[Outgoing] = []
        self._running = 0
        self._mean_duration: float | None = None

    def __len__(self) -> int:
        return len(self._all)

    def demand(self) -> int:
        """Returns how many records to receive; 0 until a request is worthwhile."""
        wanted = int(self._concurrency * _PREFETCH_SECONDS / self._mean_duration) if self._mean_duration else 0
        prefetch = min(wanted, max(32, 4 * self._concurrency))
        unfinished = self._running + len(self._waiting)
        room = self._concurrency + prefetch - unfinished
        return room if room > prefetch // 4 and len(self._all) - unfinished < _MAX_UNCONFIRMED else 0

    def add(self, delivery: Delivery, now: float) -> None:
        held = Held(delivery, now, now + delivery.lock_duration / 3)
        self._all.add(held)
        self._waiting.append(held)

    def start(self, now: float) -> Held | None:
        if not self._waiting or self._running >= self._concurrency:
            return None
        self._running += 1
        held = self._waiting.popleft()
        held.since = now
        return held

    def finish(self, held: Held, outcome: Acknowledgement, now: float) -> None:
        self._running -= 1
        took = max(now - held.since, 1e-6)
        self._mean_duration = (7 * (self._mean_duration or took) + took) / 8
        held.finished = True
        # Also after a failed renewal: an accept succeeds until the record is delivered again.
        self._finished.append(Outgoing(held, outcome, now))

    def has_finished(self) -> bool:
        return bool(self._finished)

    def take_finished(self) -> list[Outgoing]:
        taken, self._finished = self._finished, []
        return taken

    def take_due(self, now: float) -> list[Outgoing]:
        """Returns the retries, the renewals that are due, and the releases of records that have waited too long."""
        due, self._retries = self._retries, []
        for held in list(self._waiting):
            # A later delivery may be the last, and releasing it would dead-letter the record.
            if now - held.since >= _MAX_WAITING_SECONDS and held.delivery.delivery_count == 1:
                self._mean_duration = None
                # A request in flight would receive the record again.
                if self.requesting:
                    break
                self._waiting.remove(held)
                held.finished = True
                release = Acknowledgement(held.delivery.receipt, "release", "the worker was busy", delay=0)
                due.append(Outgoing(held, release, now))
        return due + [
            Outgoing(held, Acknowledgement(held.delivery.receipt, "renew"), now)
            for held in self._all
            if not held.finished and not held.lost and now >= held.renew_at
        ]

    def settle(self, sent: Outgoing, error: AttemptError | None, lock_duration: float, now: float) -> bool:
        """Applies the result of an attempt, and returns whether to report a lost lock."""
        held = sent.held
        if sent.acknowledgement.type == "renew":
            if error is None:
                held.renew_at = sent.since + lock_duration / 3
            # The record's own outcome may have overtaken the renewal.
            if error is None or error.retriable or held.finished:
                return False
            if held in self._waiting:
                self._waiting.remove(held)
                self._all.remove(held)
            held.lost = True
            return True
        if error and error.retriable and now - sent.since < self._retry_for:
            self._retries.append(sent)
            return False
        self._all.remove(held)
        return error is not None and not held.lost
