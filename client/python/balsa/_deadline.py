"""Deadlines in the time of time.monotonic. The asyncio API cancels a blocking call by expiring its deadlines."""

import threading
import time
from collections.abc import Callable
from contextvars import ContextVar

cancellation: ContextVar[threading.Event | None] = ContextVar("cancellation", default=None)

_TICK = 0.1


def expired(deadline: float) -> bool:
    cancelled = cancellation.get()
    return time.monotonic() >= deadline or (cancelled is not None and cancelled.is_set())


def wait_until(condition: threading.Condition, predicate: Callable[[], bool], deadline: float) -> bool:
    """Returns False if the deadline expires first. The caller holds the condition's lock."""
    while not predicate():
        if expired(deadline):
            return False
        condition.wait(min(deadline - time.monotonic(), _TICK))
    return True
