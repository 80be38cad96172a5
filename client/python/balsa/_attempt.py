_MIN_TIMEOUT = 1.5
_HALF_LIFE = 10.0


class AttemptTimeout:
    """The seconds for which the calls of one method may wait behind a proxy, which may have chosen a frozen broker.

    It follows the delays of the responses, so that a slow broker is not taken for a frozen one. Not thread-safe.
    """

    def __init__(self) -> None:
        self._peak = self._peak_at = 0.0

    def seconds(self, started: float) -> float:
        """Returns the time, beyond its wait, that a call gets if it started then."""
        return max(_MIN_TIMEOUT, self._decayed(started))

    def responded(self, delay: float, now: float) -> None:
        """delay is the time that a call took beyond its wait."""
        self._peak, self._peak_at = max(self._decayed(now), 2 * delay), now

    def _decayed(self, at: float) -> float:
        return float(self._peak * 0.5 ** (max(0.0, at - self._peak_at) / _HALF_LIFE))
