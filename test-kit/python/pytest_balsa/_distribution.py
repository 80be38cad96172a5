"""The distribution that a platform's wheel contains."""

import os
import sys
from pathlib import Path


def bundled_launcher() -> str | None:
    return next((str(launcher) for launcher in Path(__file__).parent.glob("balsa-*/bin/balsa")), None)


def main() -> None:
    """The balsa command."""
    launcher = bundled_launcher() or sys.exit("error: pytest-balsa has lost its distribution; install it again")
    os.execv(launcher, [launcher, *sys.argv[1:]])
