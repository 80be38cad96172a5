import enum
import math
from collections import deque
from dataclasses import dataclass
from typing import NamedTuple

from ._delivery import Acknowledgement, Delivery, Start
from ._errors import AttemptError
from ._queue_calls import Received

# The prefetch is what the handlers finish in this time plus two round trips.
_PREFETCH_SECONDS = 0.05
_MAX_PREFETCH_SECONDS = 0.5
_LONG_ROUND_TRIP = 0.02
_MAX_WAITING_SECONDS = 1.0
_MAX_UNCONFIRMED = 1_000
_LAPSE_REPORT_INTERVAL = 10.0


class _Isolation(enum.Enum):
    """The steps of a record that runs alone. In all but the first, no other record is received or started."""

    # There is no such record, or it has been running for a lock duration.
    NONE = enum.auto()
    # The other records end and their outcomes are confirmed, for up to a lock duration.
    DRAINING = enum.auto()
    # START is not confirmed yet.
    STARTING = enum.auto()
    READY = enum.auto()
    # Lasts until the outcome is confirmed, because a crash would dead-letter the record until then.
    ENDING = enum.auto()


@dataclass(eq=False, slots=True)
class Held:
    delivery: Delivery
    # When it arrived, and later when its handler started.
    since: float
    locked_at: float
    lock_duration: float
    started: bool = False
    finished: bool = False
    lost: bool = False

    def may_have_expired(self, now: float) -> bool:
        # The last tenth of the lock is a margin for clocks that run at different rates.
        return now >= self.locked_at + 0.9 * self.lock_duration


class Outgoing(NamedTuple):
    held: Held
    acknowledgement: Acknowledgement | Start
    # A time before the first attempt was sent.
    since: float


class HeldRecords:
    """The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock, I/O or locking.

    The owner calls advance after each change, and periodically.
    """

    def __init__(self, concurrency: int, retry_for: float) -> None:
        self.requesting = False
        # Once set, records that have not started are returned.
        self.stopping = False
        self._concurrency = concurrency
        self._retry_for = retry_for
        self._all: set[Held] = set()
        self._waiting: deque[Held] = deque()
        # Deliveries with run_alone that wait until _alone has ended.
        self._waiting_to_run_alone: deque[Held] = deque()
        # Until their return has been tried once, a receive could take them again and use up a delivery.
        self._returning: set[Held] = set()
        self._unsent: list[Outgoing] = []
        self._retries: list[Outgoing] = []
        self._running = 0
        self._mean_duration: float | None = None
        self._round_trip = 0.0
        self._alone: Held | None = None
        self._isolation = _Isolation.NONE
        self._isolation_timeout_at = 0.0
        self._lapsed = 0
        self._report_lapses_at = -math.inf

    def __len__(self) -> int:
        return len(self._all)

    def demand(self) -> int:
        """Returns how many records to receive; 0 until a request is worthwhile."""
        if self._isolation is not _Isolation.NONE or self._returning:
            return 0
        seconds = min(_PREFETCH_SECONDS + 2 * self._round_trip, _MAX_PREFETCH_SECONDS)
        wanted = int(self._concurrency * seconds / self._mean_duration) if self._mean_duration else 0
        prefetch = min(wanted, max(1_000 if self._round_trip >= _LONG_ROUND_TRIP else 32, 4 * self._concurrency))
        unfinished = self._running + len(self._waiting)
        room = self._concurrency + prefetch - unfinished
        return room if room > prefetch // 4 and len(self._all) - unfinished < _MAX_UNCONFIRMED else 0

    def startable(self) -> int:
        """Returns how many handlers could start now."""
        return 1 if self._isolation is _Isolation.READY else min(len(self._waiting), self._concurrency - self._running)

    def add(self, received: Received, now: float) -> None:
        held = Held(received.delivery, now, received.locked_at, received.delivery.lock_duration)
        self._all.add(held)
        self._round_trip = max(0.0, now - received.locked_at)
        (self._waiting_to_run_alone if received.run_alone else self._waiting).append(held)

    def advance(self, now: float) -> None:
        """Returns the records that must not start to the broker, and takes the next step of one that runs alone."""
        next_alone = self._waiting_to_run_alone
        if not self._alone and next_alone:
            self._alone = next_alone.popleft()
            self._isolate(_Isolation.DRAINING, self._alone, now)
        if self._isolation is _Isolation.ENDING and now >= self._isolation_timeout_at:
            self._isolation = _Isolation.NONE
        while self._waiting and self._must_return(self._waiting[0], _MAX_WAITING_SECONDS, now):
            self._give_back(self._waiting.popleft(), now)
        while next_alone and self._must_return(next_alone[0], next_alone[0].lock_duration, now):
            self._give_back(next_alone.popleft(), now)
        if self._alone and not self._alone.started and not self._alone.finished:
            self._prepare_alone(self._alone, now)

    def start(self, now: float) -> Held | None:
        """Returns a record that is certainly locked, for a handler that starts at once."""
        self.advance(now)
        if not self.startable():
            return None
        if self._alone and self._isolation is _Isolation.READY:
            held = self._alone
            self._isolate(_Isolation.ENDING, held, now)
        else:
            held = self._waiting.popleft()
        self._running += 1
        held.started = True
        held.since = now
        return held

    def finish(self, held: Held, outcome: Acknowledgement, now: float) -> None:
        self._running -= 1
        took = max(now - held.since, 1e-6)
        self._mean_duration = (7 * (self._mean_duration or took) + took) / 8
        held.finished = True
        # Also after a failed renewal: an accept succeeds until the record is delivered again.
        self._unsent.append(Outgoing(held, outcome, now))

    def has_unsent(self) -> bool:
        return bool(self._unsent)

    def take_unsent(self) -> list[Outgoing]:
        """Returns the outcomes, returns and starts that have not been tried yet."""
        taken, self._unsent = self._unsent, []
        return taken

    def take_due(self, now: float) -> list[Outgoing]:
        """Returns the renewals that are due, and the retries."""
        retries, self._retries = self._retries, []
        return [
            Outgoing(held, Acknowledgement(held.delivery.receipt, "renew"), now)
            for held in self._all
            if not held.finished and not held.lost and now >= held.locked_at + held.lock_duration / 3
        ] + retries

    def take_lapsed(self, now: float) -> int:
        """Returns how many records were returned because their locks may have expired; 0 if it is too soon to ask."""
        if not self._lapsed or now < self._report_lapses_at:
            return 0
        count, self._lapsed = self._lapsed, 0
        self._report_lapses_at = now + _LAPSE_REPORT_INTERVAL
        return count

    def settle(self, sent: Outgoing, error: AttemptError | None, lock_duration: float, now: float) -> bool:
        """Applies the result of an attempt, and returns whether to report the lost lock of a started record."""
        held = sent.held
        if sent.acknowledgement.type in ("renew", "start"):
            # The record's own outcome may have overtaken the renewal.
            return not held.finished and self._settle_renewal(sent, error, lock_duration, now)
        self._returning.discard(held)
        if error and error.retriable and now - sent.since < self._retry_for:
            self._retries.append(sent)
            return False
        self._all.remove(held)
        if held is self._alone:
            self._alone = None
            self._isolation = _Isolation.NONE
        return error is not None and held.started and not held.lost

    def _settle_renewal(self, sent: Outgoing, error: AttemptError | None, lock_duration: float, now: float) -> bool:
        held = sent.held
        is_start = sent.acknowledgement.type == "start"
        if error is None:
            if sent.since >= held.locked_at:
                held.locked_at, held.lock_duration = sent.since, lock_duration
            if is_start:
                self._isolation = _Isolation.READY
        elif error.retriable:
            if is_start:
                self._retries.append(sent)
        elif held.started:
            held.lost = True
            return True
        else:
            # A return still saves the delivery, unless the record has been delivered again.
            for waiting in self._waiting, self._waiting_to_run_alone:
                if held in waiting:
                    waiting.remove(held)
            self._give_back(held, now)
        return False

    def _must_return(self, held: Held, max_waiting: float, now: float) -> bool:
        if self.stopping or self._isolation is not _Isolation.NONE or held.may_have_expired(now):
            return True
        if now - held.since < max_waiting:
            return False
        self._mean_duration = None
        # A request in flight would receive the record again.
        return not self.requesting

    def _prepare_alone(self, held: Held, now: float) -> None:
        has_drained = (
            self._isolation is _Isolation.DRAINING
            and not self.requesting
            and (len(self._all) == 1 or now >= self._isolation_timeout_at)
        )
        if self.stopping or held.may_have_expired(now) or (has_drained and self._running == self._concurrency):
            self._give_back(held, now)
        elif has_drained:
            self._isolation = _Isolation.STARTING
            self._unsent.append(Outgoing(held, Start(held.delivery.receipt), now))

    def _isolate(self, step: _Isolation, held: Held, now: float) -> None:
        self._isolation = step
        self._isolation_timeout_at = now + held.lock_duration

    def _give_back(self, held: Held, now: float) -> None:
        if held.may_have_expired(now):
            self._lapsed += 1
        if held is self._alone:
            self._isolate(_Isolation.ENDING, held, now)
        self._mean_duration = None
        held.finished = True
        self._returning.add(held)
        self._unsent.append(Outgoing(held, Acknowledgement(held.delivery.receipt, "return"), now))
