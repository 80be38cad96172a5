from dataclasses import dataclass
from typing import Any, Literal

from .v1 import security_pb2 as pb

AclOperation = Literal[
    "ALL",
    "READ",
    "WRITE",
    "CREATE",
    "DELETE",
    "ALTER",
    "DESCRIBE",
    "CLUSTER_ACTION",
    "DESCRIBE_CONFIGS",
    "ALTER_CONFIGS",
    "IDEMPOTENT_WRITE",
]


@dataclass(frozen=True)
class Acl:
    """Allows or denies one operation. See docs/reference/access-control.md.

    Attributes:
        principal: "User:NAME", or "User:*" for all.
        resource_name: a name or prefix, or "*" for all in a literal ACL. An ACL on the cluster needs none.
        host: the client's IP address, or "*".
    """

    principal: str
    operation: AclOperation
    resource_type: Literal["TOPIC", "GROUP", "TRANSACTIONAL_ID", "CLUSTER"]
    resource_name: str = ""
    pattern_type: Literal["LITERAL", "PREFIXED"] = "LITERAL"
    permission: Literal["ALLOW", "DENY"] = "ALLOW"
    host: str = "*"

    def __post_init__(self) -> None:
        # In a request to delete, an empty field would match every ACL.
        if not (self.principal and self.host and (self.resource_name or self.resource_type == "CLUSTER")):
            raise ValueError("an ACL needs a principal, a host and, unless it is on the cluster, a resource_name")
        for field, (enum, prefix) in _ENUMS.items():
            names = [name.removeprefix(prefix) for name, number in enum.items() if number]
            if getattr(self, field) not in names:
                raise ValueError(f"{field} is {getattr(self, field)!r}; use one of {', '.join(names)}")


@dataclass(frozen=True)
class Quota:
    """The record bytes per second that a principal may exchange with each broker. None is an unset rate."""

    produce_bytes_per_second: int | None
    fetch_bytes_per_second: int | None


_ENUMS: dict[str, tuple[Any, str]] = {
    "operation": (pb.AclOperationType, "ACL_OPERATION_TYPE_"),
    "resource_type": (pb.AclResourceType, "ACL_RESOURCE_TYPE_"),
    "pattern_type": (pb.AclPatternType, "ACL_PATTERN_TYPE_"),
    "permission": (pb.AclPermissionType, "ACL_PERMISSION_TYPE_"),
}


def encode_acl(acl: Acl) -> pb.AclEntry:
    enums = {field: enum.Value(prefix + getattr(acl, field)) for field, (enum, prefix) in _ENUMS.items()}
    return pb.AclEntry(principal=acl.principal, host=acl.host, resource_name=acl.resource_name, **enums)


def decode_acl(entry: pb.AclEntry) -> Acl:
    enums = {field: enum.Name(getattr(entry, field)).removeprefix(prefix) for field, (enum, prefix) in _ENUMS.items()}
    name = "" if entry.resource_type == pb.ACL_RESOURCE_TYPE_CLUSTER else entry.resource_name
    return Acl(principal=entry.principal, host=entry.host, resource_name=name, **enums)
