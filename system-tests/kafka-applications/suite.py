"""The parts of ./check."""

import contextlib
import functools
import json
import os
import signal
import sys
import time
from collections import Counter
from pathlib import Path

import postgres
from harness import PORT, TIMEOUT_SECONDS, Cluster, Failure, Program, check

HERE = Path(__file__).resolve().parent
WORK = Path(sys.argv[1])
JDK = os.environ["JAVA_HOME"] + "/bin/" if "JAVA_HOME" in os.environ else ""
CONNECT = f"http://127.0.0.1:{PORT + 60}"
cluster = Cluster(WORK)


@functools.cache
def build(application):
    """Downloads and compiles what is in the application's directory, and returns the class path."""
    directory, file = HERE / application, WORK / f"{application}.classpath"
    Program("mvn", "mvn", "-B", "-ntp", "-q", "-f", directory / "pom.xml",
            "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath", f"-Dmdep.outputFile={file}").finish()
    for source in directory.glob("*.java"):
        Program("javac", JDK + "javac", "-J-XX:TieredStopAtLevel=1", "-cp", file.read_text(), "-d", WORK / application, source).finish()
    return f"{WORK / application}:{directory}:{file.read_text()}"


def java(application, *arguments):
    return Program(application, JDK + "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m",
                   "--enable-native-access=ALL-UNNAMED", f"-Djava.io.tmpdir={WORK}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                   "-cp", build(application), *arguments)


def kcat(*arguments):
    return Program("kcat", "kcat", "-b", cluster.kafka, "-E", "-m", 30, *arguments)


def write(topic, values):
    kcat("-P", "-t", topic, "-K", "=", "-X", "enable.idempotence=true").write(f"{value}={value}" for value in values).finish()


def read(topic, isolation="read_committed"):
    return kcat("-C", "-t", topic, "-e", "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=100").finish()


def balsa(*arguments):
    return json.loads("".join(cluster.balsa(*arguments, "-o", "json").finish()))


def check_exactly_once(topic, values):
    """A commit returns before its markers are written, so the last records may appear later."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while missing := Counter(values) - (found := Counter(read(topic))):
        check(time.monotonic() < deadline, f"{topic} lacks {len(missing)} of {len(values)} records: {list(missing)[:20]}")
    check(found == Counter(values), f"{topic} has surplus records: {list(found - Counter(values))[:20]}")


@contextlib.contextmanager
def killed_leader(topic):
    """The leader of the first partition is down throughout the block, so only a failover lets an application continue."""
    cluster.kill(cluster.leaders(topic)[0])
    yield
    cluster.restart_killed()


def flink(strategy):
    """The restore has to commit one transaction and abort another, both begun at a coordinator that has died since."""
    source, sink, checkpoints = f"{strategy}-input", f"{strategy}-output", WORK / strategy
    for topic in (source, sink):
        balsa("topic", "create", topic, "--partitions", 3)
    values = [str(number) for number in range(3000)]
    write(source, values)
    job = java("flink", "CopyJob", cluster.kafka, source, sink, strategy.upper(), checkpoints.as_uri())
    job.until("it paused", job.events)
    pause = job.events()[0]
    job.until("it stored the checkpoint", lambda: any(checkpoints.glob(f"*/chk-{pause['checkpoint']}/_metadata")))
    job.until("it wrote past the checkpoint", lambda: pause["value"] in read(sink, "read_uncommitted"))
    pending = set(read(sink, "read_uncommitted")) - set(read(sink))
    check(pending > {pause["value"]}, f"the two open transactions hide only {pending}")
    with killed_leader("__transactions"):
        job.write(["fail"]).until("it paused again", lambda: len(job.events()) == 2)
        check(job.events()[1]["restored"], "the job started over instead of restoring its checkpoint")
    with killed_leader(sink):
        job.write(["continue"]).finish()
        check_exactly_once(sink, values)
    check(read(sink, "read_uncommitted").count(pause["value"]) == 2, "the record after the checkpoint was not written again")
    return f"{len(values)} records once, with a restore and 2 kills"


def connect(method, path, body=None):
    """Calls Connect's REST API, which fails while the worker starts or rebalances."""
    content = ["--json", json.dumps(body)] if body else []
    return "".join(Program(f"{method} {path}", "curl", "-fsS", "--noproxy", "*", "--retry", 120, "--retry-delay", 1, "--retry-all-errors",
                           "-X", method, *content, CONNECT + path).finish())


def start_debezium(database):
    properties = WORK / "worker.properties"
    properties.write_text((HERE / "debezium/worker.properties").read_text() + f"bootstrap.servers={cluster.kafka}\nlisteners={CONNECT}\n")
    worker = java("debezium", "org.apache.kafka.connect.cli.ConnectDistributed", properties)
    connect("PUT", "/connectors/shop/config", {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
        "database.hostname": "127.0.0.1", "database.port": database.port, "database.dbname": "postgres",
        "database.user": "postgres", "database.password": database.password,
        "topic.prefix": "shop", "heartbeat.interval.ms": 500, "status.update.interval.ms": 1000,
        "topic.creation.default.partitions": 1, "topic.creation.default.replication.factor": -1})
    return worker


def debezium():
    """Delivery is at least once, so only the first occurrence of each change counts."""
    items, heartbeats = "shop.public.items", "__debezium-heartbeat.shop"
    expected = []

    def topics():
        return {topic["topic"] for topic in json.loads("".join(kcat("-L", "-J").finish()))["topics"]}

    def changes():
        return [(event["op"], event["after"]["id"]) for event in map(json.loads, read(items))]

    def insert(operation):
        ids = range(len(expected), len(expected) + 25)
        database.sql(f"INSERT INTO items SELECT generate_series({ids[0]}, {ids[-1]})")
        expected.extend((operation, number) for number in ids)

    def stream():
        position, = database.sql("SELECT pg_current_wal_lsn()")
        beats = len(read(heartbeats))
        insert("c")
        worker.until("it delivered the new rows", lambda: expected[-1] in changes())
        worker.until("it sent a heartbeat", lambda: len(read(heartbeats)) > beats)
        released = f"SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '{position}'"
        worker.until("it advanced the replication slot", lambda: database.sql(released))

    with postgres.running(PORT + 70) as database:
        database.sql("CREATE TABLE items (id integer PRIMARY KEY)")
        insert("r")
        worker = start_debezium(database)
        worker.until("it created its topics", lambda: {items, heartbeats} <= topics())
        stream()
        for topic in (items, heartbeats):
            with killed_leader(topic):
                stream()
        # A task that does not find its offset takes another snapshot, whose events are not expected.
        with killed_leader("debezium-offsets"):
            connect("POST", "/connectors/shop/tasks/0/restart")
            stream()
        worker.finish(terminate=True)
    found = changes()
    check(list(dict.fromkeys(found)) == expected, f"{items} has the changes {found}")
    return f"{len(expected)} rows in order, {len(found) - len(expected)} repeated, with a task restart and 3 kills"


def check_declared(topic, partitions, options):
    described = balsa("topic", "describe", topic)
    check(len(described["partitions"]) == partitions and options.items() <= described["configs"].items(),
          f"{topic} is not as declared: {described}")


def spring():
    """One declared topic is new, and the other has to be changed. Each kill interrupts a transaction."""
    balsa("topic", "create", "orders", "--partitions", 1, "--config", "retention.ms=3600000")
    application = java("spring", "Orders", f"--spring.kafka.bootstrap-servers={cluster.kafka}")
    application.until("it started", lambda: "started" in application.lines)
    check_declared("orders", 2, {"retention.ms": "86400000", "flush.ms": "1000", "min.insync.replicas": "1"})
    check_declared("invoices", 4, {"cleanup.policy": "compact", "compression.type": "zstd"})
    orders = []
    for topic in ("__transactions", "__groups", "invoices"):
        batch = [f"{kind} {topic}" for kind in ("pause", "fail", *range(18))]
        orders += batch
        write("orders", batch)
        application.until("it paused", lambda: batch[0] in application.lines)
        with killed_leader(topic):
            application.write(["continue"]).until("it invoiced every order", lambda: set(read("invoices")) >= set(orders))
    application.finish(terminate=True)
    check_exactly_once("invoices", orders)
    reader = kcat("-C", "-t", "invoices", "-e", "-d", "fetch")
    reader.finish()
    check(any("zstd" in line for line in reader.errors if "Enqueue" in line), f"the brokers did not compress the invoices{reader.tail()}")
    aborted = len(read("invoices", "read_uncommitted")) - len(orders)
    check(aborted >= 3, f"only {aborted} records were rolled back")
    committed = sum(partition.get("committed_offset", 0) for partition in balsa("group", "lag", "invoicing")["partitions"])
    check(committed == len(orders), f"the group has committed {committed} of {len(orders)} orders")
    return f"topics as declared, and {len(orders)} records once, with {aborted} rollbacks and 3 kills"


def main():
    parts = {"flink-incrementing": lambda: flink("incrementing"), "flink-pooling": lambda: flink("pooling"),
             "debezium": debezium, "spring": spring}
    wanted = sys.argv[2:] or list(parts)
    check(set(wanted) <= set(parts), f"the parts are {list(parts)}")
    # The brokers are detached, so only the finally block ends them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    failed = []
    try:
        # As in production. A topic that an application fails to create must not appear with default options.
        cluster.start("auto.create.topics.enable=false")
        for name in wanted:
            started = time.monotonic()
            try:
                outcome = parts[name]()
            except Failure as failure:
                failed.append((name, failure))
                outcome = f"FAILED: {failure}"
                for program in Program.started:
                    program.process.kill()
                cluster.restart_killed()
            print(f"{name}: {outcome} ({time.monotonic() - started:.0f} s)", flush=True)
    except Failure as failure:
        failed.append(("setup", failure))
    finally:
        cluster.stop()
    if failed:
        cluster.exit_with(failed)


main()
