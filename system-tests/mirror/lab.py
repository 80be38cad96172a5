"""What the sections of ./check share: both clusters, their clients, and the mirror command."""

import functools
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import urllib.error
import urllib.request
from itertools import zip_longest
from pathlib import Path
from typing import NamedTuple

from harness import PORT, ROOT, TIMEOUT_SECONDS, Cluster, Failure, Program, check
from real_kafka import Kafka

PROGRAMS = Path(__file__).resolve().parent / "programs"
DOWNLOADS = Path(os.environ["KAFKA_CLIENTS"])
WORK = Path(tempfile.mkdtemp(prefix="balsa-mirror-"))
STARTED = time.monotonic()
cluster = Cluster(WORK)


class Record(NamedTuple):
    """Each character of a key or value stands for one byte."""

    offset: int
    timestamp: int
    key: str | None
    value: str | None
    headers: list
    is_append_time: bool


def passed(what):
    print(f"{Path(sys.argv[0]).stem}: {what} ({time.monotonic() - STARTED:.0f} s)", flush=True)


def check_equal(what, found, expected):
    """Names the first difference."""
    if found != expected and isinstance(found, dict) and isinstance(expected, dict):
        for key in {**expected, **found}:
            check_equal(f"{what}, {key}", found.get(key), expected.get(key))
    if found != expected and isinstance(found, list) and isinstance(expected, list):
        for index, pair in enumerate(zip_longest(found, expected)):
            check_equal(f"{what}, item {index}", *pair)
    if found != expected:
        raise Failure(f"{what}: {found!r:.500} instead of {expected!r:.500}")


def await_equal(what, probe, expected, *programs):
    """Fails at once if one of the programs exits."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (found := probe()) != expected and time.monotonic() < deadline:
        for program in programs:
            check(program.is_running(), f"{program.name} exited during the wait for {what}{program.tail()}")
        time.sleep(0.3)
    check_equal(what, found, expected)


def libraries(directory, *options):
    """The class path of a pom.xml of this repository."""
    file = DOWNLOADS / f"{Path(directory).name}{''.join(options)}.classpath"
    if not file.exists():
        Program("mvn", "mvn", "-B", "-ntp", "-q", "-f", ROOT / directory / "pom.xml", *options,
                "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath", f"-Dmdep.outputFile={file}").finish()
    return file.read_text()


def java(path, name, *arguments):
    return Program(name, os.environ["JAVA"], "-XX:+UseSerialGC", "-Xmx768m", "--enable-native-access=ALL-UNNAMED", "-Dstdout.encoding=UTF-8",
                   f"-Djava.io.tmpdir={WORK}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-DBALSA_LOG_LEVEL=warn", "-cp", path, *arguments)


@functools.cache
def compiled(main, path):
    Program("javac", os.environ["JAVA"] + "c", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", path, "-d", WORK / main,
            PROGRAMS / f"{main}.java").finish()
    return f"{WORK / main}:{path}"


def start_program(main, path, *arguments):
    return java(compiled(main, path), main, main, *arguments)


def start_kafka(*options, brokers=1):
    return Kafka(WORK / "kafka", functools.partial(java, libraries("bench/kafka")), brokers, options).create()


def old_kafka(version):
    """Starts programs with the class path of a Kafka broker of this version."""
    return functools.partial(java, libraries("system-tests/mirror/old-kafka", f"-Dkafka.version={version}"))


class Clients:
    """Kafka's Java clients for one cluster. Has the public methods of Calls.java, in snake case. Not thread-safe."""

    def __init__(self, bootstrap, options=None):
        self.bootstrap = bootstrap
        self.program = start_program(
            "Calls", f"{ROOT}/deploy/target/balsa/lib/*", json.dumps({"bootstrap.servers": bootstrap, **(options or {})}))

    def __getattr__(self, method):
        return functools.partial(self.call, method)

    def call(self, method, *arguments):
        before = len(self.program.events())
        self.program.write([json.dumps([method.replace("_", ""), *arguments])])
        self.program.until(f"{method} returned", lambda: len(self.program.events()) > before, interval=0.01)
        response = self.program.events()[-1]
        check("error" not in response, f"{method}{arguments!r:.200} failed at {self.bootstrap}: {response.get('error')}")
        return response.pop("result")

    def create(self, topic, partitions=1, options=None):
        self.call("create", topic, partitions, options or {})

    def send(self, partition, records, options=None):
        """Takes values, or dicts with the components of Calls.NewRecord. Returns their offsets."""
        return self.call("send", options or {}, partition, [one if isinstance(one, dict) else {"value": one} for one in records])

    def read(self, topics, options=None):
        return {partition: [Record(*one) for one in records] for partition, records in self.call("read", topics, options or {}).items()}

    def values(self, topic, options=None):
        return [record.value for records in self.read([topic], options).values() for record in records]

    def offsets(self, group):
        return {partition: offset for partition, (offset, *_) in self.committed(group).items()}


UNCOMMITTED = {"isolation.level": "read_uncommitted"}


def transactional(name):
    return {"transactional.id": name, "transaction.timeout.ms": "900000"}


def http(method, request, port=PORT):
    call = urllib.request.Request(
        f"http://127.0.0.1:{port + 200}/balsa.v1.{method}", json.dumps(request).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(call, timeout=TIMEOUT_SECONDS) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise Failure(f"{method} failed: {error.read()}") from None


def states(topics):
    """The reported state of the first partition of each topic."""
    mirrors = http("MirrorService/ListMirrors", {"topics": list(topics), "allowStale": True}).get("mirrors", [])
    return {one["topic"]: one["report"]["partitions"][0]["state"].removeprefix("MIRROR_STATE_") for one in mirrors if "report" in one}


def check_fails(program, *causes):
    program.until("it failed", lambda: not program.is_running())
    for reader in program.readers:
        reader.join()
    check(program.process.returncode != 0, f"{program.name} succeeded{program.tail()}")
    check_names(program, *causes)


def check_names(program, *phrases):
    output = "\n".join(program.lines + program.errors)
    for phrase in phrases:
        check(phrase.lower() in output.lower(), f"{program.name} does not name {phrase!r}:\n{output[-4000:]}")


def check_rejected(call, cause):
    try:
        call()
    except Failure as failure:
        check(cause in str(failure), f"the cause should be {cause}: {failure}")
    else:
        raise Failure(f"a call succeeded that should fail with {cause}")


def mirror(action, *arguments):
    return Program(f"balsa mirror {action}", ROOT / "balsa", "mirror", action, *arguments)


def await_copy(source, copy, topics, running):
    """Both bounds and all records become equal. The copy has no aborted record, even for read_uncommitted."""
    await_equal("the copy's topics", lambda: set(topics) - set(copy.topics()), set(), running)

    def differences():
        found = copy.bounds(topics)
        return {name: (found.get(name), bounds) for name, bounds in source.bounds(topics).items() if found.get(name) != bounds}

    await_equal("the differing bounds of the copy and the source", differences, {}, running)
    check_equal("the copy", copy.read(topics, UNCOMMITTED), source.read(topics))


def run_section(section):
    # The brokers are detached, so only the finally block ends them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        section()
    except Failure as failure:
        cluster.exit_with([(f"{Path(sys.argv[0]).stem}, whose logs are in {WORK},", failure)])
    finally:
        cluster.stop()
        for number, program in enumerate(Program.started):
            (WORK / f"{number:03}-{program.name.replace(' ', '-')}.log").write_text("\n".join([*program.lines, *program.errors, ""]))
    shutil.rmtree(WORK)
