from typing import Any

from .v1 import common_pb2

# See docs/reference/errors.md. The marked lists are generated from ErrorReason.java.
_UNKNOWN_OUTCOME = {
    # unknown outcome: begin
    "COMMIT_TIMEOUT",
    "LEADERSHIP_LOST",
    "INTERNAL",
    # unknown outcome: end
} | {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "UNKNOWN"}  # The gRPC status of a call without a reason.
_RETRIABLE = _UNKNOWN_OUTCOME | {
    # retriable: begin
    "NOT_LEADER",
    "NO_LEADER",
    "SHUTTING_DOWN",
    "STALE_LEADER_EPOCH",
    "QUORUM_LOST",
    "COMMIT_TIMEOUT",
    "LEADERSHIP_LOST",
    "STREAM_PARTITION_FAILED",
    "THROTTLED",
    "DISK_FULL",
    "NOT_COORDINATOR",
    "UNSTABLE_OFFSET",
    "AUTHENTICATION_UNAVAILABLE",
    "FETCH_SESSION_NOT_FOUND",
    "OBJECT_STORE_UNAVAILABLE",
    # retriable: end
}
# This entry of google.rpc.ErrorInfo.metadata as protobuf encodes it, which saves a dependency on those messages.
_NOT_WRITTEN = b"\x0a\x16definitely_not_written\x12\x04true"
_AUTHENTICATION_FAILURES = frozenset(
    {"CREDENTIALS_MISSING", "CREDENTIALS_INVALID", "CREDENTIALS_EXPIRED", "TOO_MANY_FAILED_LOGINS"}
    | {"TLS_REQUIRED", "TLS_HANDSHAKE_FAILED", "UNAUTHENTICATED", "PERMISSION_DENIED"}
)


class BalsaError(Exception):
    """A failed operation.

    Attributes:
        reason: a reason of docs/reference/errors.md, the name of a gRPC status code, or one of the client's reasons
            TIMEOUT, BUFFER_FULL, NO_OFFSET, ILLEGAL_STATE, TLS_HANDSHAKE_FAILED and CLOSED.
        definitely_not_written: True if the operation had and will have no effect, False if its outcome is unknown.
        abortable: True if the transaction cannot commit. After its abort, the producer can continue.
        fatal: True if the transactional producer can only be closed, for example because a newer one has fenced it.
    """

    abortable = False
    fatal = False

    def __init__(self, reason: str, message: str, definitely_not_written: bool = True) -> None:
        super().__init__(reason, message, definitely_not_written)
        self.reason = reason
        self.message = message
        self.definitely_not_written = definitely_not_written

    def __str__(self) -> str:
        outcome = "" if self.definitely_not_written else "; the outcome is unknown"
        return f"{self.message} ({self.reason}{outcome})"


class EndOffsetMismatchError(BalsaError):
    """The partition did not end where an append expected it to. No attempt of that append was or will be written.

    Attributes:
        end_offset: the partition's actual end offset.
    """

    def __init__(self, message: str, end_offset: int) -> None:
        super().__init__("END_OFFSET_MISMATCH", message)
        # Copying and pickling pass these to the constructor.
        self.args = (message, end_offset)
        self.end_offset = end_offset


class AttemptError(BalsaError):
    """The failure of one request, with the broker's hints for the next one."""

    leader = ""
    leader_term = 0
    backoff = 0.1

    @property
    def retriable(self) -> bool:
        return self.reason in _RETRIABLE

    @property
    def is_overload(self) -> bool:
        return self.reason in ("THROTTLED", "COMMIT_TIMEOUT", "DEADLINE_EXCEEDED")


def is_authentication_failure(error: BalsaError | None) -> bool:
    """Whether the client cannot connect or log in until its credentials or the broker's change."""
    return error is not None and error.reason in _AUTHENTICATION_FAILURES


def of_partition(error: common_pb2.PartitionError) -> AttemptError:
    result = AttemptError(error.reason, error.message, error.definitely_not_written)
    result.leader, result.leader_term = error.leader.endpoint, error.leader.leader_epoch
    result.backoff = max(result.backoff, error.retry_after_ms / 1000)
    return result


def of_call(error: Any, endpoint: str) -> AttemptError:
    """Converts a failed grpc.Call."""
    trailers = dict(error.trailing_metadata() or ())
    if reason := trailers.get("balsa-reason"):
        # The reason does not settle the outcome: a broker withholds the guarantee if an earlier attempt may commit.
        result = AttemptError(reason, error.details(), _NOT_WRITTEN in trailers.get("grpc-status-details-bin", b""))
        result.leader, _, term = trailers.get("balsa-leader", "").partition("@")[2].partition(";epoch=")
        result.leader_term = int(term) if term.isdecimal() else 0
        return result
    return AttemptError(error.code().name, f"the request to {endpoint} failed: {error.details()}", False)
