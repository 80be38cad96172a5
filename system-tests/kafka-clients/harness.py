"""Processes and a three-broker cluster for suite.py."""

import json
import os
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PORT = int(os.environ.get("KAFKA_CHECK_PORT", "19400"))
TIMEOUT_SECONDS = 150


class Failure(Exception):
    pass


def check(condition, message):
    if not condition:
        raise Failure(message)


def has_exited(pid):
    """A zombie has closed its files and ports once only its main thread is left."""
    try:
        status = Path(f"/proc/{pid}/status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True
    return "\nState:\tZ" in status and "\nThreads:\t1\n" in status


class Program:
    """A child process whose output is collected line by line."""

    started = []

    def __init__(self, name, *command):
        self.name = name
        self.lines = []
        self.errors = []
        self.parsed = []
        self.process = subprocess.Popen(
            [str(part) for part in command],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8", errors="replace")
        self.readers = [
            threading.Thread(target=self._collect, args=pair, daemon=True)
            for pair in ((self.process.stdout, self.lines), (self.process.stderr, self.errors))]
        for reader in self.readers:
            reader.start()
        Program.started.append(self)

    @staticmethod
    def _collect(stream, lines):
        for line in stream:
            lines.append(line.rstrip("\n"))

    def write(self, lines):
        check(self.is_running(), f"{self.name} has exited{self.tail()}")
        self.process.stdin.writelines(line + "\n" for line in lines)
        self.process.stdin.flush()
        return self

    def is_running(self):
        return self.process.poll() is None

    def events(self):
        """The lines that are JSON objects."""
        self.parsed += [json.loads(line) if line.startswith("{") else None for line in self.lines[len(self.parsed):]]
        return [event for event in self.parsed if event]

    def until(self, what, condition, interval=0.1):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            check(self.is_running() or condition(), f"{self.name} exited before {what}{self.tail()}")
            check(time.monotonic() < deadline, f"{self.name} timed out before {what}{self.tail()}")
            time.sleep(interval)

    def finish(self, terminate=False):
        """Ends the input, or sends SIGTERM, and returns the output of a successful exit."""
        self.process.stdin.close()
        if terminate:
            self.process.terminate()
        try:
            code = self.process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} did not exit{self.tail()}") from None
        for reader in self.readers:
            reader.join()
        check(code == 0 or (terminate and code == 128 + signal.SIGTERM), f"{self.name} exited with {code}{self.tail()}")
        return self.lines

    def tail(self):
        return "".join("\n    " + line[:400] for line in self.lines[-5:] + self.errors[-30:])


class Cluster:
    """Each internal topic has one partition, so that one kill hits the coordinator of every client."""

    def __init__(self, work):
        os.environ["BALSA_STATE"] = str(work)
        # The optimizing compiler does not pay off in a short run, and would compete with the clients for CPU.
        os.environ["JDK_JAVA_OPTIONS"] = "-XX:TieredStopAtLevel=1"
        self.directory = work / "cluster"
        self.kafka = ",".join(f"127.0.0.1:{PORT + 300 + index}" for index in range(3))

    def start(self, *more):
        options = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "auto.leader.rebalance.enable=false", *more]
        self.up(options)

    def up(self, options):
        # A broker that sees two cores has one event loop, and one that sees four has two.
        for broker, cores in {1: 2, 2: 4, 3: 4}.items():
            home = self.directory / f"broker-{broker}"
            home.mkdir(parents=True, exist_ok=True)
            (home / "jvm.options").write_text(f"-XX:ActiveProcessorCount={cores}")
        self.balsa("up", "--port", PORT, *(part for option in options for part in ("--config", option))).finish()

    def balsa(self, *arguments):
        return Program("balsa " + arguments[0], ROOT / "balsa", *arguments)

    def leaders(self, topic):
        """The leader of each partition, once all have one."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            found = json.loads("".join(Program("kcat -L", "kcat", "-b", self.kafka, "-m", 30, "-L", "-J", "-t", topic).finish()))
            leaders = [partition["leader"] for partition in found["topics"][0]["partitions"]]
            if leaders and min(leaders) > 0:
                return leaders
            check(time.monotonic() < deadline, f"{topic} has the leaders {leaders}")
            time.sleep(0.1)

    def kill(self, broker):
        """Waits for the exit, since `balsa up` does not restart a broker whose process still exists."""
        pid = int((self.directory / f"broker-{broker}" / "pid").read_text().split()[0])
        os.kill(pid, signal.SIGKILL)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not has_exited(pid):
            check(time.monotonic() < deadline, f"broker {broker} has not exited after SIGKILL")
            time.sleep(0.02)

    def restart_killed(self):
        self.balsa("up").finish()

    def warnings(self):
        return [
            f"{log.parent.name}: {line}"
            for log in sorted(self.directory.glob("broker-*/server.log"))
            for line in log.read_text().splitlines() if " ERROR " in line or "Kafka" in line][-40:]

    def exit_with(self, failures):
        """Takes (part, Failure) pairs. A truncated log keeps its end, so the first failure and a summary come last."""
        details = [f"{part}: {failure}" for part, failure in reversed(failures)]
        summary = [f"error: {part} failed: " + str(failure).partition("\n")[0][:500] for part, failure in failures]
        sys.exit("\n".join([*self.warnings(), *details, *summary]))

    def stop(self):
        for program in Program.started:
            program.process.kill()
        self.balsa("down").finish()
