from typing import NamedTuple

from ._records import TopicPartition, target
from .v1 import fetch_pb2

MAX_SESSION_PARTITIONS = 20_000
_MAX_EPOCH = 2**31 - 1


class Route(NamedTuple):
    """The destination of a fetch. With a rack, a follower may serve it and a leader may redirect it (KIP-392)."""

    endpoint: str
    rack: str


class FetchSession:
    """Tracks the partitions that a broker is fetching for this consumer (KIP-227), one request at a time.

    A partition is a member only while the broker has its current position. Unless the broker accepts the session, it
    is reset by every response.
    """

    def __init__(self, route: Route) -> None:
        self.route = route
        self.id = 0
        # Of the next request; zero for a full one.
        self.epoch = 0
        self.members: set[TopicPartition] = set()
        self.waiting = False
        # Whether the last response had records, so that the next one is likely to take a share of the link.
        self.has_records = True
        self._forgotten: set[TopicPartition] = set()

    def remove(self, partition: TopicPartition) -> None:
        """The response in flight no longer applies to the partition."""
        self.members.remove(partition)
        self._forgotten.add(partition)

    def begin(self, added: list[TopicPartition]) -> fetch_pb2.FetchSession:
        """Returns the session field of the request that lists these partitions."""
        forgotten = [target(partition) for partition in self._forgotten.difference(added)] if self.epoch else []
        self._forgotten.clear()
        self.members.update(added)
        self.waiting = True
        return fetch_pb2.FetchSession(id=self.id, epoch=self.epoch, forgotten=forgotten)

    def accept(self, session_id: int) -> None:
        self.id = session_id
        self.epoch = self.epoch % _MAX_EPOCH + 1
        self.waiting = False

    def reset(self) -> set[TopicPartition]:
        """Makes the next request a full one, which also closes the broker's session. Returns the former members."""
        members, self.members = self.members, set()
        self.epoch = 0
        self.waiting = False
        return members
