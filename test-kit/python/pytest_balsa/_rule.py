from collections.abc import Mapping
from typing import Any

from ._control import Control

Field = str | int | bool | None


class Rule:
    """Disturbs matching requests until it is removed, which the end of a with block does."""

    def __init__(self, control: Control, status: Mapping[str, Any], **fields: Field) -> None:
        self._control = control
        self._fields = fields
        self._path = f"/rules/{status['id']}"

    @property
    def hits(self) -> int:
        return int(self._status()["hits"])

    def _status(self) -> Any:
        return self._control.call("GET", self._path)

    def wait(self, hits: int = 1, *, timeout_ms: int | None = None) -> None:
        """Waits until the rule has hit this often."""
        self._control.call("POST", f"{self._path}/wait", hits=hits, timeout_ms=timeout_ms)

    def release(self) -> None:
        """Lets the held requests continue."""
        self._control.call("POST", f"{self._path}/release")

    def drop(self) -> None:
        """Closes the connections of the held requests."""
        self._control.call("POST", f"{self._path}/release", drop=True)

    def remove(self) -> None:
        """Ends the rule, releases its requests, and waits for the broker faults that it has started."""
        self._control.call("DELETE", self._path)

    def __enter__(self) -> "Rule":
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()
