import math


class RetryBudget:
    """A token bucket for repeated requests, which time and successes refill. Not thread-safe."""

    def __init__(self, capacity: float = 100, per_second: float = 10) -> None:
        self._capacity = self._tokens = capacity
        self._per_second = per_second
        self._updated = -math.inf

    def try_acquire(self, now: float) -> bool:
        self._earn((now - self._updated) * self._per_second)
        self._updated = now
        if self._tokens < 1:
            return False
        self._tokens -= 1
        return True

    def served(self, was_retry: bool) -> None:
        """A retry earns two, so that the rate doubles with each round trip once an overload has ended."""
        self._earn(2 if was_retry else 0.1)

    def refill(self) -> None:
        self._tokens = self._capacity

    def _earn(self, tokens: float) -> None:
        self._tokens = min(self._capacity, self._tokens + tokens)
