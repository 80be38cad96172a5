from typing import Any

from .. import _admin as blocking
from ._client import Client, delegate, with_parameters_of
from ._workers import Workers


class Admin(Client[blocking.Admin]):
    """balsa.Admin for asyncio, with the same options. The outcome of a cancelled change is unknown."""

    @with_parameters_of(blocking.Admin.__init__)
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(Workers(), lambda: blocking.Admin(*arguments, **options))

    create_topic = delegate(blocking.Admin.create_topic)
    delete_topic = delegate(blocking.Admin.delete_topic)
    add_partitions = delegate(blocking.Admin.add_partitions)
    alter_topic = delegate(blocking.Admin.alter_topic)
    describe_topic = delegate(blocking.Admin.describe_topic)
    list_topics = delegate(blocking.Admin.list_topics)
    beginning_offset = delegate(blocking.Admin.beginning_offset)
    end_offset = delegate(blocking.Admin.end_offset)
    offset_for_time = delegate(blocking.Admin.offset_for_time)
    group_offsets = delegate(blocking.Admin.group_offsets)
    delete_group = delegate(blocking.Admin.delete_group)
    list_transactions = delegate(blocking.Admin.list_transactions)
    describe_transaction = delegate(blocking.Admin.describe_transaction)
    abort_transaction = delegate(blocking.Admin.abort_transaction)
    principal = delegate(blocking.Admin.principal)
    set_user = delegate(blocking.Admin.set_user)
    delete_user = delegate(blocking.Admin.delete_user)
    list_users = delegate(blocking.Admin.list_users)
    create_acls = delegate(blocking.Admin.create_acls)
    delete_acls = delegate(blocking.Admin.delete_acls)
    list_acls = delegate(blocking.Admin.list_acls)
    set_quota = delegate(blocking.Admin.set_quota)
    list_quotas = delegate(blocking.Admin.list_quotas)
