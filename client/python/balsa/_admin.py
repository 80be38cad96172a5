from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from ._access import Acl, Quota, decode_acl, encode_acl
from ._cluster import Cluster
from ._errors import AttemptError, of_partition
from ._records import IsolationLevel, TopicPartition, isolation, target
from ._security import Security
from .v1 import fetch_pb2, group_pb2, offset_pb2, security_pb2, topic_pb2, transaction_pb2

Response = TypeVar("Response")


@dataclass(frozen=True)
class TopicDescription:
    """A topic. leaders has one broker id per partition, or -1; configs has only the options that are set."""

    name: str
    topic_id: str
    partitions: int
    replication_factor: int
    leaders: Sequence[int]
    configs: Mapping[str, str]


@dataclass(frozen=True)
class TransactionDescription:
    """A transactional id and its latest transaction.

    Attributes:
        state: EMPTY, ONGOING, PREPARE_COMMIT, PREPARE_ABORT, COMPLETE_COMMIT or COMPLETE_ABORT.
        started_at_ms: None if no transaction is open.
        partitions: those of the open transaction; not filled by list_transactions.
        last_sequence: the highest sequence of Producer.write_transaction, or 0.
    """

    transactional_id: str
    state: str
    producer_id: int
    producer_epoch: int
    timeout: float
    started_at_ms: int | None
    partitions: Sequence[TopicPartition]
    last_sequence: int


def _transaction(message: transaction_pb2.TransactionDescription) -> TransactionDescription:
    return TransactionDescription(
        message.transactional_id,
        transaction_pb2.TransactionState.Name(message.state).removeprefix("TRANSACTION_STATE_"),
        message.producer_id,
        message.producer_epoch,
        message.transaction_timeout_ms / 1000,
        message.started_at_ms if message.HasField("started_at_ms") else None,
        [TopicPartition(entry.topic, entry.partition) for entry in message.partitions],
        message.last_sequence,
    )


class Admin:
    """Manages topics, consumer groups, transactions, users, ACLs and quotas. Thread-safe.

    Methods raise BalsaError. A change whose outcome is unknown is not retried.

    Args:
        bootstrap: one or more host:port, comma-separated or as a list.
        single_address: send all requests to the bootstrap address, for a proxy or port forward.
        security: turns on TLS and identifies the client; None for plaintext.
        timeout: seconds for one request, including its retries.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        *,
        single_address: bool = False,
        security: Security | None = None,
        timeout: float = 60.0,
    ) -> None:
        self._timeout = timeout
        self._cluster = Cluster(bootstrap, single_address, security)

    def create_topic(
        self, name: str, partitions: int = 0, replication_factor: int = 0, configs: Mapping[str, str] | None = None
    ) -> None:
        """Waits up to 10 s for the leaders. Zero means the cluster's default."""
        request = topic_pb2.CreateTopicRequest(
            name=name, partitions=partitions, replication_factor=replication_factor, configs=configs
        )
        self._change(request, topic_pb2.CreateTopicResponse)

    def delete_topic(self, name: str) -> None:
        self._change(topic_pb2.DeleteTopicRequest(name=name), topic_pb2.DeleteTopicResponse)

    def add_partitions(self, name: str, total: int) -> None:
        self._change(topic_pb2.AddPartitionsRequest(name=name, partitions=total), topic_pb2.AddPartitionsResponse)

    def alter_topic(self, name: str, configs: Mapping[str, str | None]) -> None:
        """Sets topic options atomically. None resets an option to its default."""
        request = topic_pb2.AlterTopicRequest(
            name=name,
            set_configs={key: value for key, value in configs.items() if value is not None},
            delete_configs=[key for key, value in configs.items() if value is None],
        )
        self._change(request, topic_pb2.AlterTopicResponse)

    def describe_topic(self, name: str) -> TopicDescription:
        response = self._read(topic_pb2.GetTopicRequest(name=name), topic_pb2.GetTopicResponse)
        leaders = [partition.leader.leader_id for partition in response.topic.partitions]
        return TopicDescription(
            name, response.topic.topic_id, len(leaders), response.replication_factor, leaders, dict(response.configs)
        )

    def list_topics(self) -> list[str]:
        names: list[str] = []
        token = ""
        while True:
            page = self._read(topic_pb2.ListTopicsRequest(page_token=token), topic_pb2.ListTopicsResponse)
            names += [topic.name for topic in page.topics]
            if not (token := page.next_page_token):
                return names

    def beginning_offset(self, partition: TopicPartition) -> int:
        """Returns the log start offset."""
        return self._list_offset(fetch_pb2.ListOffsetsPartition(target=target(partition), earliest=True))

    def end_offset(self, partition: TopicPartition, isolation_level: IsolationLevel = "read_uncommitted") -> int:
        """Returns the high watermark, or with "read_committed" the last stable offset."""
        return self._list_offset(fetch_pb2.ListOffsetsPartition(target=target(partition), latest=True), isolation_level)

    def offset_for_time(self, partition: TopicPartition, timestamp_ms: int) -> int | None:
        """Returns the offset of the first record with at least this timestamp, or None."""
        offset = self._list_offset(fetch_pb2.ListOffsetsPartition(target=target(partition), timestamp_ms=timestamp_ms))
        return None if offset < 0 else offset

    def group_offsets(self, group: str) -> dict[TopicPartition, int]:
        """Returns the committed offsets of a group. Those of a transaction appear shortly after its commit."""
        response = self._read(offset_pb2.FetchOffsetsRequest(group=group), offset_pb2.FetchOffsetsResponse)
        return {
            TopicPartition(entry.target.topic, entry.target.partition): entry.offset
            for entry in response.offsets
            if entry.HasField("offset")
        }

    def delete_group(self, group: str) -> None:
        """Deletes a group without members, and its committed offsets."""
        self._change(group_pb2.DeleteGroupRequest(group=group), group_pb2.DeleteGroupResponse)

    def list_transactions(self) -> list[TransactionDescription]:
        """Returns all transactional ids, in order."""
        found: list[TransactionDescription] = []
        request = transaction_pb2.ListTransactionsRequest()
        while True:
            page = self._read(request, transaction_pb2.ListTransactionsResponse)
            found += map(_transaction, page.transactions)
            if not page.next_start_after:
                return found
            request.start_after = page.next_start_after

    def describe_transaction(self, transactional_id: str) -> TransactionDescription:
        """Raises UNKNOWN_TRANSACTIONAL_ID if the id was never used or has expired."""
        request = transaction_pb2.DescribeTransactionRequest(transactional_id=transactional_id)
        return _transaction(self._read(request, transaction_pb2.DescribeTransactionResponse).transaction)

    def abort_transaction(self, transactional_id: str) -> bool:
        """Aborts the id's open transaction, as its timeout would. Returns False if there is none."""
        request = transaction_pb2.AbortTransactionRequest(transactional_id=transactional_id)
        return bool(self._change(request, transaction_pb2.AbortTransactionResponse).aborted)

    def principal(self) -> str:
        """Returns the identity that the brokers give this client, such as "User:alice"."""
        return str(self._read(security_pb2.GetPrincipalRequest(), security_pb2.GetPrincipalResponse).principal)

    def set_user(self, name: str, password: str) -> None:
        """Creates a user, or replaces its password. Clients with the old password lose their access."""
        self._change(security_pb2.SetUserRequest(name=name, password=password), security_pb2.SetUserResponse)

    def delete_user(self, name: str) -> None:
        """Keeps the ACLs and the quota of the user's principal. Raises UNKNOWN_USER."""
        self._change(security_pb2.DeleteUserRequest(name=name), security_pb2.DeleteUserResponse)

    def list_users(self) -> list[str]:
        """Returns the sorted names of the users that have a password."""
        return [user.name for user in self._read(security_pb2.ListUsersRequest(), security_pb2.ListUsersResponse).users]

    def create_acls(self, acls: Iterable[Acl]) -> None:
        """Atomically adds 1 to 1,000 ACLs, ignoring those that exist."""
        self._change(security_pb2.CreateAclsRequest(acls=map(encode_acl, acls)), security_pb2.CreateAclsResponse)

    def delete_acls(self, acls: Iterable[Acl]) -> None:
        """Atomically removes 1 to 1,000 ACLs, ignoring those that do not exist."""
        self._change(security_pb2.DeleteAclsRequest(filters=map(encode_acl, acls)), security_pb2.DeleteAclsResponse)

    def list_acls(self, principal: str = "") -> list[Acl]:
        """Returns the ACLs that name exactly this principal, or all."""
        found: list[Acl] = []
        request = security_pb2.ListAclsRequest(filter=security_pb2.AclEntry(principal=principal))
        while True:
            page = self._read(request, security_pb2.ListAclsResponse)
            found += map(decode_acl, page.acls)
            if not page.next_page_token:
                return found
            request.page_token = page.next_page_token

    def set_quota(
        self, principal: str, *, produce_bytes_per_second: int | None = None, fetch_bytes_per_second: int | None = None
    ) -> None:
        """Sets rates of at least 1,024 for "User:NAME", or defaults for "User:*". 0 removes a rate; None keeps it."""
        quota = security_pb2.QuotaEntry(
            principal=principal,
            produce_bytes_per_second=produce_bytes_per_second,
            fetch_bytes_per_second=fetch_bytes_per_second,
        )
        self._change(security_pb2.SetQuotaRequest(quota=quota), security_pb2.SetQuotaResponse)

    def list_quotas(self) -> dict[str, Quota]:
        """Returns the quotas by principal."""
        return {
            entry.principal: Quota(entry.produce_bytes_per_second or None, entry.fetch_bytes_per_second or None)
            for entry in self._read(security_pb2.ListQuotasRequest(), security_pb2.ListQuotasResponse).quotas
        }

    def close(self) -> None:
        self._cluster.close()

    def __enter__(self) -> "Admin":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _read(self, request: Any, response: type[Response]) -> Response:
        return self._cluster.request(request, response, self._timeout)

    def _change(self, request: Any, response: type[Response]) -> Response:
        # Finds a live broker first, because a refused connection looks like an unknown outcome.
        self._cluster.refresh((), self._timeout)
        return self._cluster.request(request, response, self._timeout, idempotent=False)

    def _list_offset(self, query: fetch_pb2.ListOffsetsPartition, level: IsolationLevel = "read_uncommitted") -> int:
        def check(response: fetch_pb2.ListOffsetsResponse) -> None:
            if not response.offsets[0].HasField("error"):
                return
            error = of_partition(response.offsets[0].error)
            # The broker's metadata may lag. The controller knows whether the partition exists.
            if error.reason in ("UNKNOWN_TOPIC", "UNKNOWN_PARTITION"):
                if query.target.partition in range(self.describe_topic(query.target.topic).partitions):
                    raise AttemptError("NO_LEADER", error.message)
            raise error

        request = fetch_pb2.ListOffsetsRequest(partitions=[query], isolation_level=isolation(level))
        response = self._cluster.request(request, fetch_pb2.ListOffsetsResponse, self._timeout, check=check)
        return int(response.offsets[0].offset)
