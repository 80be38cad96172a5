"""The parts of ./check."""

import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from harness import PORT, ROOT, Cluster, Failure, Program, check

HERE = Path(__file__).resolve().parent
WORK = Path(sys.argv[1])
IS_LONG = "--long" in sys.argv
JAVA = Path(os.environ["JAVA_HOME"], "bin", "java") if "JAVA_HOME" in os.environ else "java"
SMOKE_TOPICS = "data echo max min min-suppressed min-raw dif sum sws-raw sws-suppressed cnt avg tagg fk".split()
CONSUMED = {}
harness.TIMEOUT_SECONDS = 600 if IS_LONG else 240


class CompactingCluster(Cluster):
    """LogCompactionTester sets no segment size, so the brokers' default has to be small."""

    def start(self):
        options = ["segment.bytes=1MiB", "log.retention.check.interval.ms=500", "offsets.topic.num.partitions=1",
                   "transaction.state.log.num.partitions=1"]
        self.balsa("up", "--port", PORT, *(part for option in options for part in ("--config", option))).finish()

    def stop(self):
        # The examples stop their workers on SIGTERM.
        for program in Program.started:
            program.process.terminate()
        for program in Program.started:
            try:
                program.process.wait(30)
            except subprocess.TimeoutExpired:
                print(f"{program.name} ignores SIGTERM", file=sys.stderr)
        super().stop()


def classpath(pom, *properties):
    file = WORK / f"{pom.parent.name}.classpath"
    Program("mvn", "mvn", "-B", "-ntp", "-q", "-f", pom, "org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath",
            f"-Dmdep.outputFile={file}", *properties).finish()
    return file.read_text()


def java(name, path, *arguments):
    return Program(name, JAVA, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "--enable-native-access=ALL-UNNAMED",
                   f"-Djava.io.tmpdir={WORK}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", path, *arguments)


def compaction(cluster):
    path = classpath(HERE.parent / "clients" / "pom.xml", "-Dkafka.artifact=kafka-tools", "-Dkafka.version=4.4.0")
    records = 1_000_000 if IS_LONG else 200_000
    output = "\n".join(java(
        "LogCompactionTester", path, "org.apache.kafka.tools.LogCompactionTester", "--bootstrap-server", cluster.kafka,
        "--messages", records, "--duplicates", 20, "--percent-deletes", 10, "--topics", 1, "--sleep", 8).finish())
    check("Data verification is completed" in output and " 0 mismatches" in output, output)
    reduction = float(re.search(r"\(([\d.,]+)% reduction", output)[1].replace(",", "."))
    check(reduction > 50, f"the reduction is only {reduction} %")
    topic = next(word for word in " ".join(cluster.balsa("topic", "list").finish()).split() if word.startswith("log-cleaner-test"))
    consumed = cluster.balsa("consume", topic, "--from", "earliest", "--until-end", "--format", "%o\\n").finish()
    check(len(consumed) < records / 2 and int(consumed[-1]) == records - 1, f"balsa consume printed {len(consumed)} offsets")
    CONSUMED[f"{topic}-0"] = consumed
    return f"{records} records, {reduction} % reduction"


def inspect(cluster):
    """Compares the files of the stopped brokers with what was consumed. The topic has one replica."""
    data = sorted(cluster.directory.glob("broker-*/data"))
    cluster.balsa("log", "verify", *data).finish()
    for partition, consumed in CONSUMED.items():
        dumped = [line.split("\t")[1] for line in cluster.balsa("log", "dump", *data, "-p", partition, "--records").finish()]
        check(dumped == sorted(set(dumped), key=int) and dumped[-1] == consumed[-1], f"the dump of {partition} is incomplete")
        listing = cluster.balsa("log", "dump", *data, "-p", partition, "--entries").finish()
        check(any(".compacted: " in line for line in listing), f"the dump of {partition} lists no compacted file")


def word_count(cluster):
    lines = Program("WordCount", ROOT / "examples/kafka-streams/run", cluster.kafka, "words").finish()
    expected = ["every 1", "keeps 2", "last 2", "log 1", "record 3", "table 1", "the 4", "wins 1"]
    check(lines == expected, f"WordCount printed {lines}")
    return f"{len(lines)} words"


def start_kafka():
    """Returns the address of a real Kafka broker, and its process."""
    path = classpath(ROOT / "bench/kafka/pom.xml")
    address, controller = f"127.0.0.1:{PORT + 50}", f"127.0.0.1:{PORT + 51}"
    properties = WORK / "kafka.properties"
    properties.write_text("\n".join([
        "process.roles=broker,controller", "node.id=1", f"controller.quorum.voters=1@{controller}",
        f"listeners=PLAINTEXT://{address},CONTROLLER://{controller}", "controller.listener.names=CONTROLLER",
        f"log.dirs={WORK / 'kafka'}", "num.partitions=2", "log.cleanup.policy=compact", "log.cleaner.dedupe.buffer.size=2000000",
        "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0"]))
    java("StorageTool", path, "kafka.tools.StorageTool", "format", "-t", "A" * 21 + "Q", "-c", properties).finish()
    broker = java("Kafka", path, "kafka.Kafka", properties)
    broker.until("it served metadata", lambda: kcat(address, "-L", "-m", "2").returncode == 0)
    return address, broker


def kcat(address, *arguments, text=None):
    return subprocess.run(["kcat", "-b", address, *arguments], input=text, capture_output=True, encoding="utf-8",
                          timeout=harness.TIMEOUT_SECONDS)


def mirror(cluster):
    source, broker = start_kafka()
    count = 2000
    written = kcat(source, "-P", "-t", "mirrored", "-K", "=", text="".join(f"key {n}=value {n}\n" for n in range(count)))
    check(written.returncode == 0, written.stderr)
    consumed = kcat(source, "-G", "migrants", "-o", "beginning", "-e", "mirrored")
    check(len(consumed.stdout.splitlines()) == count, consumed.stderr)

    def content(address):
        lines = kcat(address, "-C", "-t", "mirrored", "-e", "-X", "allow.auto.create.topics=false", "-f", "%p %o %T %k %s\n").stdout
        return sorted(lines.splitlines())

    def slowly(condition):
        return lambda: time.sleep(1) or condition()

    expected = content(source)
    check(len(expected) == count, f"Kafka holds {len(expected)} records")
    maker = Program("MirrorMaker", ROOT / "examples/kafka-connect/mirror", source, cluster.kafka, "mirrored")
    maker.until("it copied the topic", slowly(lambda: content(cluster.kafka) == expected))
    maker.until("it copied the group", slowly(lambda: "migrants" in "".join(cluster.balsa("group", "list").finish())))
    for program in (maker, broker):
        program.process.terminate()
        program.process.wait(harness.TIMEOUT_SECONDS)
    return f"{count} records with their partitions, offsets and timestamps, and a group"


def connect(cluster, *pages):
    """Appends the pages to the input, and runs a worker until the copy is complete."""
    with open(WORK / "input.txt", "ab") as text:
        for page in pages:
            text.write((ROOT / page).read_bytes())
    os.environ["CONNECT_PORT"] = str(PORT + 60)
    run = Program("Connect", ROOT / "examples/kafka-connect/run", cluster.kafka, "lines", WORK / "input.txt", WORK / "output.txt")
    result = run.finish()[-1]
    check((WORK / "output.txt").read_bytes() == (WORK / "input.txt").read_bytes(), "Connect wrote more after the copy was complete")
    return result


def smoke(cluster):
    path = classpath(HERE / "pom.xml")
    options = ["--partitions", 3 if IS_LONG else 2, "--replication-factor", 3]
    for creation in [cluster.balsa("topic", "create", topic, *options) for topic in SMOKE_TOPICS]:
        creation.finish()
    properties = WORK / "smoke.properties"
    properties.write_text(f"bootstrap.servers={cluster.kafka}\nprocessing.guarantee=exactly_once_v2\nstate.dir={WORK / 'smoke'}\n")
    test = "org.apache.kafka.streams.tests.StreamsSmokeTest"
    processor = java("StreamsSmokeTest process", path, test, properties, "process")
    processor.until("it was running", lambda: any("-> RUNNING" in line for line in processor.lines))
    driver = java("StreamsSmokeTest run", path, *([test, properties, "run"] if IS_LONG else [HERE / "ShortSmokeDriver.java", cluster.kafka]))
    processor.until("it processed a record", lambda: any(line.startswith("processed") for line in processor.lines))
    kills = 0
    while kills < (9 if IS_LONG else 3) and driver.is_running():
        cluster.kill(kills % 3 + 1)
        kills += 1
        time.sleep(5 if IS_LONG else 1)
        cluster.restart_killed()
    check("SUCCESS" in driver.finish(), f"StreamsSmokeTest did not succeed{driver.tail()}{processor.tail()}")
    check(kills > 0, "the driver ended before the first kill")
    processor.finish(terminate=True)
    return f"SUCCESS with {kills} brokers killed"


def main():
    wanted = [argument for argument in sys.argv[2:] if argument != "--long"]
    # Connect stops after the first stage and continues in the last, so that both the worker and the brokers restart.
    stages = [
        {"compaction": compaction, "word-count": word_count, "connect": lambda cluster: connect(cluster, "README.md")},
        {"smoke": smoke},
        {"mirror": mirror, "connect": lambda cluster: connect(cluster, "CONTRIBUTING.md", "CHANGELOG.md")}]
    check(set(wanted) <= {name for stage in stages for name in stage}, f"unknown parts in {wanted}")
    cluster = CompactingCluster(WORK)

    def run(name, part):
        started = time.monotonic()
        print(f"{name}: {part(cluster)} ({time.monotonic() - started:.0f} s)", flush=True)

    try:
        cluster.start()
        for stage in stages:
            with ThreadPoolExecutor() as pool:
                running = [pool.submit(run, name, part) for name, part in stage.items() if not wanted or name in wanted]
            for result in running:
                result.result()
        cluster.balsa("down").finish()
        inspect(cluster)
    except Failure:
        print(*cluster.warnings(), sep="\n", file=sys.stderr)
        raise
    finally:
        cluster.stop()


main()
