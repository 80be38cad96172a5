import logging
import threading
import time
from collections.abc import Hashable, Iterable
from dataclasses import dataclass

log = logging.getLogger("balsa")

_WARN_AFTER = 30.0
# A subject that the client has not tried for this time has no work any more.
_FORGET_AFTER = 20.0


@dataclass(slots=True)
class _Stall:
    since: float
    seen: float = 0.0
    broker: str = "unknown"
    error: str = "no response"
    reported: bool = False


class ProgressLog:
    """Warns of the partitions, groups and queues that have work but get no successful response. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._stalls: dict[Hashable, _Stall] = {}
        self._resumed: list[tuple[Hashable, float]] = []
        self._warn_at = 0.0

    def stalled(self, subjects: Iterable[Hashable], broker: str = "", error: object = None) -> None:
        """The caller repeats this for as long as it waits or retries."""
        now = time.monotonic()
        with self._lock:
            for subject in subjects:
                stall = self._stalls.setdefault(subject, _Stall(now))
                stall.seen, stall.broker, stall.error = now, broker or stall.broker, str(error or stall.error)

    def succeeded(self, subjects: Iterable[Hashable]) -> None:
        if not self._stalls:
            return
        with self._lock:
            for subject in subjects:
                if (stall := self._stalls.pop(subject, None)) and stall.reported:
                    self._resumed.append((subject, time.monotonic() - stall.since))

    def report(self, now: float) -> None:
        with self._lock:
            self._stalls = {key: stall for key, stall in self._stalls.items() if now - stall.seen < _FORGET_AFTER}
            resumed, self._resumed = self._resumed, []
            # One line for the partitions, and one for the other subjects.
            lasting: dict[type, list[tuple[Hashable, _Stall]]] = {}
            for subject, stall in self._stalls.items() if now >= self._warn_at else ():
                if stall.seen - stall.since >= _WARN_AFTER:
                    stall.reported = True
                    lasting.setdefault(type(subject), []).append((subject, stall))
        if resumed:
            log.info("Progress on %s resumed after %d s", _name([each for each, _ in resumed]), resumed[0][1])
        for stalls in lasting.values():
            self._warn_at, first = now + _WARN_AFTER, stalls[0][1]
            name, age = _name([each for each, _ in stalls]), now - first.since
            log.warning("No progress on %s for %d s; broker %s, last error: %s", name, age, first.broker, first.error)


def _name(subjects: list[Hashable]) -> str:
    return ", ".join(map(str, subjects[:3])) + (f" and {len(subjects) - 3} more" if len(subjects) > 3 else "")
