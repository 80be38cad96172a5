import atexit
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Mapping
from http.client import HTTPConnection, HTTPException
from typing import Any
from urllib.parse import urlsplit

from ._distribution import bundled_launcher


class ControlError(Exception):
    """The cluster has rejected a request, or cannot be used. code is the control API's, or "unavailable"."""

    def __init__(self, message: str, code: str = "unavailable") -> None:
        super().__init__(message)
        self.code = code


def _to_json(value: object) -> object:
    if isinstance(value, (bytes, bytearray, memoryview)):
        try:
            return bytes(value).decode()
        except UnicodeDecodeError as error:
            remedy = "pass text, or name a processed record by a dict with topic, partition and offset"
            raise ValueError(f"{bytes(value)[:40]!r} is not UTF-8; {remedy}") from error
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Iterable):
        return list(value)
    raise TypeError(f"{value!r} is neither text, bytes, a number, a dict nor a list")


class Control:
    """Calls the control API. It uses no proxy, and leaves all timeouts to the cluster."""

    def __init__(self, url: str) -> None:
        self.url = url
        self._address = urlsplit(url).netloc
        if not url.startswith("http://") or not self._address:
            raise ControlError(f'BALSA_CONTROL is {url!r}; use the "control" address that balsa test-cluster prints')

    def call(self, method: str, path: str, /, **fields: object) -> Any:
        __tracebackhide__ = True
        body = json.dumps(fields, default=_to_json).encode()
        connection = HTTPConnection(self._address, timeout=None)
        try:
            connection.request(method, path, body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, HTTPException) as error:
            remedy = "check that it is running, and that BALSA_CONTROL is correct or unset"
            raise ControlError(f"the test cluster at {self.url} does not respond ({error}); {remedy}") from error
        finally:
            connection.close()
        result = json.loads(text) if "json" in response.getheader("Content-Type", "") else text
        if response.status == 200:
            return result
        if isinstance(result, dict) and "code" in result:
            raise ControlError(result["error"], result["code"])
        raise ControlError(f"{self.url} is no test cluster (status {response.status}); correct BALSA_CONTROL")


def _launcher() -> str:
    home = os.environ.get("BALSA_HOME")
    if found := shutil.which(os.path.join(home, "bin", "balsa") if home else bundled_launcher() or "balsa"):
        return found
    missing = "this pytest-balsa has no distribution for this platform, and balsa is not on the PATH"
    problem = f"BALSA_HOME is {home}, which has no bin/balsa" if home else missing
    raise ControlError(f"{problem}; set BALSA_HOME to the directory of a Balsa distribution")


class _Process:
    """A cluster that ends when its standard input closes, and so cannot outlive this process."""

    def __init__(self, arguments: Iterable[str]) -> None:
        command = [_launcher(), "test-cluster", *arguments]
        # A file, since a pipe that this process does not read would fill up.
        with tempfile.TemporaryFile() as stderr:
            self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr)
            atexit.register(self._close, os.getpid())
            # The JVM prints some of its warnings to standard output.
            output = b""
            for line in self.child.stdout or ():
                if line.startswith(b"{"):
                    self.control = Control(json.loads(line)["control"])
                    return
                output += line
            status = self.child.wait()
            stderr.seek(0)
            problem = (output + stderr.read()).decode(errors="replace").strip()
        raise ControlError(f"{' '.join(command)} exited with code {status}:\n{problem}")

    def _close(self, owner: int) -> None:
        # A forked child inherits this exit handler.
        if os.getpid() == owner:
            self.child.terminate()
            self.child.communicate()


_processes: dict[tuple[str, ...], _Process] = {}


def connect(brokers: int, processes: bool, config: Mapping[str, object]) -> Control:
    """Returns the cluster with these options, and starts it if necessary."""
    if url := os.environ.get("BALSA_CONTROL"):
        return Control(url)
    arguments: tuple[str, ...] = (f"--brokers={brokers}", *(["--processes"] if processes else []))
    for name, value in sorted(config.items()):
        arguments += (f"--config={name}={json.dumps(value) if isinstance(value, bool) else value}",)
    if arguments not in _processes or _processes[arguments].child.poll() is not None:
        _processes[arguments] = _Process(arguments)
    return _processes[arguments].control
