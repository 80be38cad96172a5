REQUEST_TIMEOUT = 10.0
MIN_WINDOW = 16 << 10
# A timeout doubles up to this multiple of its value.
MAX_FACTOR = 32
INITIAL_WINDOW = 128 << 10
_MAX_WINDOW = 32 << 20


class TransferWindow:
    """The bytes that the link to a broker carries in about a second. See the client contract. Not thread-safe."""

    def __init__(self) -> None:
        self.size = INITIAL_WINDOW
        self.timeout = REQUEST_TIMEOUT
        # The bytes of all completed transfers, and the seconds of the latest.
        self.transferred = 0
        self.latest = 0.0

    def allowance(self, size: int) -> float:
        """Returns the seconds for which a transfer of this size may occupy its connection."""
        return 4 * size / self.size

    def completed(self, size: int, transferred_before: int, elapsed: float, wait: float) -> None:
        """The broker may have spent up to wait of the elapsed seconds on waiting for records."""
        self.transferred += size
        carried = self.transferred - transferred_before
        self.latest = max(0.0, elapsed - wait)
        if self.latest > 1.5:
            self._resize(carried / self.latest)
        else:
            self._resize(max(self.size, carried / max(elapsed, 0.25)))
        # Falls slowly, or the small responses between two attempts would keep a large record from ever arriving.
        self.timeout = max(REQUEST_TIMEOUT, 4 * self.latest, 0.9 * self.timeout)

    def expired(self, timeout: float) -> None:
        self.timeout = max(self.timeout, min(2 * timeout, MAX_FACTOR * REQUEST_TIMEOUT))
        self.shrink()

    def shrink(self) -> None:
        self._resize(min(self.size / 2, INITIAL_WINDOW))

    def _resize(self, size: float) -> None:
        self.size = int(min(max(size, MIN_WINDOW), _MAX_WINDOW))
