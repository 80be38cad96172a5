from dataclasses import dataclass
from typing import Literal

from ._records import ConsumerRecord

_MAX_DELAY = 7 * 86_400


@dataclass(frozen=True, slots=True)
class Delivery:
    """A record that is locked for this consumer.

    Attributes:
        delivery_count: 1 for the first delivery.
        receipt: names this delivery. Any consumer of the group can acknowledge it, also after a failover.
        lock_duration: seconds that the lock lasts, from shortly before the record was received.
    """

    record: ConsumerRecord
    delivery_count: int
    receipt: str
    lock_duration: float

    def __str__(self) -> str:
        return f"delivery {self.delivery_count} of {self.record.topic}-{self.record.partition}@{self.record.offset}"


@dataclass(frozen=True, slots=True)
class Acknowledgement:
    """Ends or renews a lock.

    Attributes:
        type: accept finishes the record. release has it delivered again, up to the group's delivery limit. reject
            dead-letters it, or drops it if the group has no dead-letter topic. renew starts the lock again. return
            makes a record that was not processed available at once, and this delivery does not count.
        reason: for release and reject. A dead-letter record carries its first 1,024 bytes.
        delay: for release, the seconds until the next delivery, up to 7 days. None means the group's backoff.
    """

    receipt: str
    type: Literal["accept", "release", "reject", "renew", "return"] = "accept"
    reason: str = ""
    delay: float | None = None

    def __post_init__(self) -> None:
        if self.type not in ("accept", "release", "reject", "renew", "return"):
            raise ValueError(f"type is {self.type!r}; use 'accept', 'release', 'reject', 'renew' or 'return'")
        check_range("delay", self.delay or 0, 0, _MAX_DELAY)


@dataclass(frozen=True, slots=True)
class Start:
    """Renews the lock of a record that a worker is about to run alone."""

    receipt: str
    type: Literal["start"] = "start"


class Reject(Exception):
    """Raised by a handler, with a reason, to dead-letter its record. Without a dead-letter topic, it is dropped."""


class RetryAfter(Exception):
    """Raised by a handler to release its record for delay seconds, up to 7 days. Counts toward the delivery limit."""

    def __init__(self, delay: float, reason: str = "") -> None:
        check_range("delay", delay, 0, _MAX_DELAY)
        super().__init__(delay, reason)
        self.delay = delay
        self.reason = reason

    def __str__(self) -> str:
        return str(self.reason)


def check_range(name: str, value: float, low: int, high: int) -> None:
    if not low <= value <= high:
        raise ValueError(f"{name} is {value}; use {low} to {high}")
