"""The cluster, the driver processes and a faulty port forward."""

import base64
import contextlib
import http.client
import itertools
import json
import os
import queue
import signal
import socket
import ssl
import subprocess
import threading
import time
from pathlib import Path

from balsa import Security
from identities import Identities

LANGUAGES = ["java", "python", "asyncio", "typescript"]
HERE = Path(__file__).resolve().parent
# Only failing tests wait this long.
TEST_TIMEOUT = 90


def b64(data):
    return None if data is None else base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def text(encoded):
    return base64.b64decode(encoded).decode()


def equal(actual, expected):
    assert actual == expected, f"expected {expected!r:.1000}, got {actual!r:.1000}"


def until(condition, description):
    deadline = time.monotonic() + TEST_TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {description}"
        time.sleep(0.02)


class Cluster:
    """Three broker processes. security holds the administrator's driver options, or None for plaintext."""

    def __init__(self, state, port, secure):
        self.state = state
        self.port = port
        self.killed = set()
        self.addresses = [f"127.0.0.1:{port + index}" for index in range(3)]
        self.bootstrap = ",".join(self.addresses)
        self.identities = Identities(state / "cluster/security", state.parent / "identities") if secure else None
        self.security = self.identities.administrator if secure else None

    @property
    def connection(self):
        """The options of a driver's client."""
        return {"bootstrap": self.bootstrap} | ({"security": self.security} if self.security else {})

    def python_options(self, **overrides):
        """The same options for a Python client in this process."""
        return self.connection | {"security": self.security and Security(**self.security)} | overrides

    def start(self):
        # The long election timeout prevents elections on a starved machine. A killed leader is replaced sooner.
        options = ["election.timeout.ms=4000", "group.min.session.timeout.ms=1000", "auto.create.topics.enable=false"]
        options.append("log.retention.check.interval.ms=500")
        if self.identities:
            options += self.identities.prepare_broker_options()
            options += ["listeners=SASL_PLAINTEXT://127.0.0.1:0", "grpc.listener.names=SASL_PLAINTEXT"]
        secure = ["--secure"] if self.identities else []
        # A broker that sees two cores has one event loop, and one that sees four has two.
        for broker, cores in {1: 4, 2: 2, 3: 4}.items():
            home = self.state / f"cluster/broker-{broker}"
            home.mkdir(parents=True, exist_ok=True)
            (home / "jvm.options").write_text(f"-XX:ActiveProcessorCount={cores}")
        self._balsa("up", "--port", str(self.port), *secure, *(f"--config={option}" for option in options))

    def kill(self, broker):
        self._signal(broker, signal.SIGKILL)
        self.killed.add(broker)

    @contextlib.contextmanager
    def frozen(self, broker):
        self._signal(broker, signal.SIGSTOP)
        try:
            yield
        finally:
            self._signal(broker, signal.SIGCONT)

    def _signal(self, broker, number):
        os.kill(int((self.state / f"cluster/broker-{broker}/pid").read_text().split()[0]), number)

    def http_port(self, broker):
        return self.port + 200 + broker - 1

    def restart_killed(self):
        self._balsa("up")
        self.killed.clear()

    def configure(self, broker, option):
        """Takes effect when the broker starts again."""
        with (self.state / f"cluster/broker-{broker}/broker.properties").open("a") as file:
            print(f"\n{option}", file=file)

    def metric(self, broker, series):
        """Returns the value of a metric with its labels, or zero."""
        address = f"127.0.0.1:{self.http_port(broker)}"
        connection = http.client.HTTPConnection(address, timeout=TEST_TIMEOUT)
        if self.security:
            context = ssl.create_default_context(cafile=self.security["ca_file"])
            context.load_cert_chain(self.security["certificate_file"], self.security["key_file"])
            connection = http.client.HTTPSConnection(address, timeout=TEST_TIMEOUT, context=context)
        with contextlib.closing(connection):
            connection.request("GET", "/metrics")
            response = connection.getresponse()
            equal(response.status, 200)
            lines = response.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(series + " "))

    def stop(self):
        self._balsa("down")

    def _balsa(self, *arguments):
        command = [HERE.parents[1] / "balsa", *arguments]
        result = subprocess.run(command, env={**os.environ, "BALSA_STATE": self.state}, capture_output=True, text=True)
        assert result.returncode == 0, f"balsa {arguments[0]} failed: {result.stderr}"


class ClientError(Exception):
    def __init__(self, op, error):
        super().__init__(f"{op} failed: {error}")
        self.reason = error["reason"]
        self.message = error["message"]
        self.end_offset = error.get("end_offset")


class Driver:
    """One driver process, used by one thread at a time."""

    def __init__(self, language, work, name):
        self.language = language
        self.log = work / f"{name}.log"
        with self.log.open("a") as log:
            command = [HERE / "drivers" / language / "run", work / language]
            self.process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, encoding="utf-8"
            )
        self._ids = itertools.count()
        self._lines = queue.SimpleQueue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self._lines.put(line)
        self._lines.put("")

    def execute(self, op, **fields):
        print(json.dumps({"op": op, **fields}), file=self.process.stdin, flush=True)
        try:
            line = self._lines.get(timeout=TEST_TIMEOUT)
        except queue.Empty:
            self.kill()
            raise AssertionError(f"the {self.language} driver did not respond to {op}") from None
        assert line, f"the {self.language} driver exited during {op}"
        response = json.loads(line)
        if "error" in response:
            raise ClientError(op, response["error"])
        return response["ok"]

    def create(self, kind, **options):
        name = f"{kind}-{next(self._ids)}"
        self.execute(kind, id=name, **{field: value for field, value in options.items() if value is not None})
        return {"admin": Client, "queue": Client, "producer": Producer, "consumer": Consumer}[kind](self, name)

    @contextlib.contextmanager
    def another(self):
        """Runs another process of this language."""
        driver = Driver(self.language, self.log.parent, f"{self.log.stem}-another")
        try:
            yield driver
        finally:
            driver.kill()

    @contextlib.contextmanager
    def frozen(self):
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def kill(self):
        self.process.kill()
        self.process.wait()


class Client:
    """A client in a driver. Calling an undefined method sends the command of that name."""

    def __init__(self, driver, name):
        self._driver = driver
        self.name = name
        self._open = True

    def __getattr__(self, op):
        return lambda **fields: self._driver.execute(op, id=self.name, **fields)

    def close(self):
        if self._open and self._driver.process.poll() is None:
            self._open = False
            self._driver.execute("close", id=self.name)


def record(topic, value, key=None, **fields):
    return {"topic": topic, "key": b64(key), "value": b64(value), **fields}


class Producer(Client):
    def write(self, records):
        """Sends and flushes records that must all be acknowledged. Returns their partitions and offsets."""
        self.send(records=records)
        results = self.flush()
        equal([result for result in results if "error" in result], [])
        equal(len(results), len(records))
        return [(result["partition"], result["offset"]) for result in results]


class Consumer(Client):
    """Collects what the consumer returns, and checks that its callbacks are incremental."""

    def __init__(self, driver, name):
        super().__init__(driver, name)
        self.records = []
        self.events = []
        self.owned = set()

    def step(self):
        result = self.poll(timeout_ms=100)
        for event in result["events"]:
            partitions = {tuple(partition) for partition in event["partitions"]}
            if event["type"] == "assigned":
                assert not partitions & self.owned, f"{event} names partitions among {self.owned}"
                self.owned = self.owned | partitions
            else:
                assert partitions <= self.owned, f"{event} names partitions beyond {self.owned}"
                self.owned = self.owned - partitions
            if partitions:
                self.events.append((event["type"], partitions))
        self.records += result["records"]
        return result["records"]

    def values(self, partition):
        return [text(entry["value"]) for entry in self.records if entry["partition"] == partition]

    def read(self, count):
        """Returns the values of the next records, which are at least count."""
        start = len(self.records)
        poll_until([self], lambda: len(self.records) >= start + count, f"{count} records arrive")
        return [entry["value"] and text(entry["value"]) for entry in self.records[start:]]


def poll_until(consumers, condition, description):
    def step():
        for consumer in consumers:
            consumer.step()
        return condition()

    until(step, description)


class PortForward:
    """Forwards TCP connections to one broker, and can drop its responses or reject connections."""

    def __init__(self, address, host):
        target, port = address.split(":")
        self._target = (target, int(port))
        self._listener = socket.create_server((host, 0))
        self._sockets = []
        self.address = f"{host}:{self._listener.getsockname()[1]}"
        self.drop_responses = False
        self.connections_to_reject = 0
        self.response_bytes = 0
        threading.Thread(target=self._accept, daemon=True).start()

    def recover(self):
        """Breaks all connections, and forwards new ones faithfully."""
        # First, because a client reconnects at once, and a connection that has dropped a response never recovers.
        self.drop_responses = False
        sockets, self._sockets = self._sockets, []
        for connection in sockets:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.recover()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                if self.connections_to_reject:
                    self.connections_to_reject -= 1
                    client.close()
                    continue
                broker = socket.create_connection(self._target)
                self._sockets += [client, broker]
                for ends in ((client, broker, False), (broker, client, True)):
                    threading.Thread(target=self._copy, args=ends, daemon=True).start()

    def _copy(self, source, sink, is_response):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            dropped = False
            while data := source.recv(1 << 16):
                dropped |= is_response and self.drop_responses
                if not dropped:
                    self.response_bytes += len(data) * is_response
                    sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
