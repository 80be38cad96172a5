import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Protocol

from ._control import ControlError
from ._rule import Rule

# Runs a command in a process group of its own, prints the group's id, and exits with the command's code once no
# process has the output open. If standard input closes first, the test has died. Each wrapper has this script.
_SUPERVISOR = """
directory=$1; shift
set -m -o pipefail
(
  trap : TERM
  group=$(exec sh -c 'echo $PPID')
  (echo "$group" >&3; exec "$@" 3>&-) 2>&1 | (trap '' TERM; exec cat >>"$directory/output")
) </dev/null 3>&1 &
group=$!
trap '' HUP INT TERM
(read -r; kill -KILL -- "-$group"; rm -rf -- "$directory") <&0 >/dev/null &
set +m
wait "$group"; code=$?
kill -KILL -- "$!" "-$group"
exit "$code"
"""
_OUTPUT_LINES = 20
_POLL_SECONDS = 0.02

Word = str | os.PathLike[str]


class ServiceFailed(AssertionError):
    """A service has not done what the test waited for. The message ends with its output."""


class _Cluster(Protocol):
    """What a service needs of the test cluster."""

    @property
    def kafka(self) -> str: ...

    @property
    def grpc(self) -> str: ...

    def expire_session(self, group: str, member: str | None = None, *, timeout_ms: int | None = None) -> list[str]: ...


class Service:
    """A program under test, with the processes that it starts. They end with the test, even if that is killed."""

    def __init__(
        self,
        balsa: _Cluster,
        command: Sequence[Word],
        group: str | None,
        member: str | None,
        env: Mapping[str, str],
        cwd: Word | None,
    ) -> None:
        if isinstance(command, str) or not command:
            raise TypeError(f'the command is {command!r}; give a list of words, such as ["python3", "billing.py"]')
        self._balsa, self._group, self._member, self._cwd = balsa, group, member, cwd
        words = [os.fspath(word) for word in command]
        self._command = [word.replace("{kafka}", balsa.kafka).replace("{grpc}", balsa.grpc) for word in words]
        self._name = f"service `{' '.join(words)}`"
        self._directory = Path(tempfile.mkdtemp(prefix="balsa-service-"))
        self._environment = {
            "KAFKA_BOOTSTRAP_SERVERS": balsa.kafka,
            "SPRING_KAFKA_BOOTSTRAP_SERVERS": balsa.kafka,
            "BALSA_BOOTSTRAP": balsa.grpc,
            "BALSA_PROCESSED": str(self._directory / "processed"),
            "BALSA_SENT": str(self._directory / "sent"),
            "BALSA_INSTANCE": "1",
            **env,
        }
        # None unless the test believes that the service runs.
        self._supervisor: subprocess.Popen[bytes] | None = None
        self._process_group = 0

    @property
    def running(self) -> bool:
        return self._supervisor is not None and self._supervisor.poll() is None

    def start(self) -> "Service":
        """Starts the command, and returns without waiting for it to connect."""
        if self.running:
            raise RuntimeError(f"{self._name} is running; call balsa.service again for a second instance")
        self._end()
        self._supervisor = subprocess.Popen(
            ["bash", "-c", _SUPERVISOR, "balsa-service", self._directory, *self._command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            env={**os.environ, **self._environment},
            cwd=self._cwd,
        )
        assert self._supervisor.stdout
        self._process_group = int(self._supervisor.stdout.readline())
        return self

    def crash_at(self, rule: Rule, *, timeout_ms: int = 60_000) -> None:
        """Waits until a hold rule has a request, kills the service, drops the request, and starts the service again."""
        __tracebackhide__ = True
        if rule._fields.get("do") != "hold":
            raise ValueError("crash_at needs a rule that holds a request; create it with balsa.hold")
        if not self._holds_while_running(lambda: bool(rule._status()["held"]), timeout_ms):
            raise self._failure(f"has sent no request for {rule._status()['rule']} within {timeout_ms} ms")
        self._end()
        rule.drop()
        self._expire(self._group or rule._fields.get("group"))
        self.start()

    def kill(self) -> None:
        """Sends SIGKILL, and ends the service's session in its group."""
        __tracebackhide__ = True
        self._require_running()
        self._end()
        self._expire(self._group)

    def stop(self, *, timeout_ms: int = 30_000) -> int:
        """Sends SIGTERM, and returns the exit code. Kills the service and fails if it does not exit in time."""
        __tracebackhide__ = True
        self._require_running()
        self._signal(signal.SIGTERM)
        self._signal(signal.SIGCONT)
        return self._exit_code(timeout_ms, " of SIGTERM")

    def wait(self, *, timeout_ms: int = 60_000) -> int:
        """Returns the code of an exit that the test expects. After the timeout, kills the service and fails."""
        __tracebackhide__ = True
        return self._exit_code(timeout_ms, "")

    def freeze(self) -> None:
        """Sends SIGSTOP, which acts like a long pause for garbage collection. The connections stay open."""
        __tracebackhide__ = True
        self._require_running()
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Sends SIGCONT."""
        __tracebackhide__ = True
        self._require_running()
        self._signal(signal.SIGCONT)

    def wait_for(self, line: str, *, timeout_ms: int = 60_000) -> None:
        """Waits until processed() has this line."""
        __tracebackhide__ = True
        if not self._holds_while_running(lambda: line in self.processed(), timeout_ms):
            raise self._failure(f'has not appended "{line}" to BALSA_PROCESSED within {timeout_ms} ms')

    def processed(self) -> list[str]:
        """Returns the lines that all starts of the service have appended to the file BALSA_PROCESSED."""
        return self._lines("processed")

    def sent(self) -> list[str]:
        """Returns the lines of the file BALSA_SENT."""
        return self._lines("sent")

    def output(self) -> str:
        """Returns the standard output and error of all starts."""
        return self._read("output")

    def _read(self, name: str) -> str:
        file = self._directory / name
        return file.read_text("utf-8", "replace") if file.exists() else ""

    def _lines(self, name: str) -> list[str]:
        # The text after the last line break is still being written.
        return [line for line in self._read(name).split("\n")[:-1] if line]

    def _started(self) -> "subprocess.Popen[bytes]":
        if self._supervisor is None:
            raise RuntimeError(f"{self._name} is not running; call start first")
        return self._supervisor

    def _require_running(self) -> None:
        __tracebackhide__ = True
        if self._started().poll() is not None:
            raise self._failure(f"has exited with code {self._end()}")

    def _holds_while_running(self, condition: Callable[[], bool], timeout_ms: int) -> bool:
        __tracebackhide__ = True
        deadline = time.monotonic() + timeout_ms / 1000
        while True:
            # A service may meet the condition just before it exits.
            was_running = self.running
            if condition():
                return True
            if not was_running:
                self._require_running()
            if time.monotonic() >= deadline:
                return False
            time.sleep(_POLL_SECONDS)

    def _exit_code(self, timeout_ms: int, cause: str) -> int:
        __tracebackhide__ = True
        try:
            return self._started().wait(timeout_ms / 1000)
        except subprocess.TimeoutExpired:
            raise self._failure(f"has not exited within {timeout_ms} ms{cause}, and was killed") from None
        finally:
            self._end()

    def _signal(self, number: int) -> None:
        # The service may exit at any time. macOS rejects a signal to a group of zombies.
        with suppress(ProcessLookupError, PermissionError):
            if self.running:
                os.killpg(self._process_group, number)

    def _end(self) -> int | None:
        """Kills what is left of the current start, and returns its exit code."""
        self._signal(signal.SIGKILL)
        supervisor, self._supervisor = self._supervisor, None
        if supervisor is None:
            return None
        with supervisor:
            return supervisor.wait()

    def _expire(self, group: object) -> None:
        try:
            if group:
                self._balsa.expire_session(str(group), self._member, timeout_ms=0)
        except ControlError as error:
            # The service had not joined yet, or reads a queue.
            if error.code != "not_found":
                raise

    def _failure(self, problem: str) -> ServiceFailed:
        return ServiceFailed(f"{self._name} {problem}{self._tail()}")

    def _tail(self) -> str:
        lines = self.output().splitlines()[-_OUTPUT_LINES:]
        return "\n  ".join([f"\nthe output of {self._name} ends with:", *lines]) if lines else ""

    def _summary(self) -> str:
        """Returns what a failure of the whole test should say about this service."""
        code = self._supervisor and self._supervisor.poll()
        return ("" if code is None else f"\n{self._name} has exited with code {code}") + self._tail()

    def _check_exit(self) -> None:
        __tracebackhide__ = True
        if self._supervisor and self._supervisor.poll():
            raise self._failure(f"has exited with code {self._end()}; call wait if the test expects that")

    def _close(self) -> None:
        self._end()
        shutil.rmtree(self._directory)
