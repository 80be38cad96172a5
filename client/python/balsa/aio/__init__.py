"""The clients of the package balsa for asyncio. Records, errors and options are those of that package."""

from ._admin import Admin
from ._consumer import Consumer
from ._producer import Producer
from ._queue import QueueConsumer

__all__ = ["Admin", "Consumer", "Producer", "QueueConsumer"]
