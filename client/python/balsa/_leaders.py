import math
from collections.abc import Iterable
from typing import NamedTuple

from ._records import TopicPartition

# A term that no broker has confirmed for this time may be that of a deleted topic, or precede a forced recovery.
_TERM_MAX_AGE = 30.0


class _Leader(NamedTuple):
    endpoint: str = ""
    term: int = -1
    confirmed: float = -math.inf
    moved: float = -math.inf


_UNKNOWN = _Leader()


class Leaders:
    """The newest known leader of each partition. Only endpoint may be called without the owner's lock."""

    def __init__(self) -> None:
        self._topics: dict[str, dict[int, _Leader]] = {}

    def endpoint(self, partition: TopicPartition) -> str:
        return self._get(partition).endpoint

    def learn(self, partition: TopicPartition, endpoint: str, term: int, now: float) -> bool:
        """Returns False if the source knows no leader, or only an earlier one."""
        known = self._get(partition)
        if not endpoint or (term < known.term and now < known.confirmed + _TERM_MAX_AGE):
            return False
        moved = known.moved if known.endpoint in ("", endpoint) else now
        self._topics.setdefault(partition.topic, {})[partition.partition] = _Leader(endpoint, term, now, moved)
        return True

    def moved_since(self, time: float, partitions: Iterable[TopicPartition]) -> bool:
        return any(self._get(partition).moved > time for partition in partitions)

    def forget(self, topic: str) -> None:
        self._topics.pop(topic, None)

    def _get(self, partition: TopicPartition) -> _Leader:
        return self._topics.get(partition.topic, {}).get(partition.partition, _UNKNOWN)
