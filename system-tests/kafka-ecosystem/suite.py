"""The parts of ./check."""

import functools
import json
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from harness import PORT, ROOT, Cluster, Failure, Program, check
from real_kafka import Kafka

HERE = Path(__file__).resolve().parent
WORK = Path(sys.argv[1])
IS_LONG = "--long" in sys.argv
JAVA = Path(os.environ["JAVA_HOME"], "bin", "java") if "JAVA_HOME" in os.environ else "java"
SMOKE_TOPICS = "data echo max min min-suppressed min-raw dif sum sws-raw sws-suppressed cnt avg tagg fk".split()
SMOKE_TEST = "org.apache.kafka.streams.tests.StreamsSmokeTest"
PARTITIONS = 3 if IS_LONG else 2
CONSUMED = {}
harness.TIMEOUT_SECONDS = 600 if IS_LONG else 240
# Set before any thread runs: a change of the environment can fail another thread's start of a process.
os.environ["CONNECT_PORT"] = str(PORT + 60)


class CompactingCluster(Cluster):
    """LogCompactionTester sets no segment size, so the brokers' default has to be small."""

    def start(self):
        options = ["segment.bytes=1MiB", "log.retention.check.interval.ms=500", "offsets.topic.num.partitions=1",
                   "transaction.state.log.num.partitions=1", f"num.partitions={PARTITIONS}"]
        self.up(options)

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

    def compactions(self, partition):
        """The number of brokers that have compacted a partition whose name matches the regular expression."""
        return sum(bool(re.search(f"Compacted {partition} up to", log.read_text())) for log in self.directory.glob("broker-*/server.log"))


@functools.cache
def classpath(pom, *properties):
    file = WORK / f"{pom.parent.name}.classpath"
    Program("mvn", "mvn", "-B", "-ntp", "-q", "-f", pom, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
            f"-Dmdep.outputFile={file}", *properties).finish()
    return file.read_text()


def tools_classpath():
    return classpath(HERE.parent / "kafka-clients" / "pom.xml", "-Dkafka.artifact=kafka-tools", "-Dkafka.version=4.4.0")


def download():
    """Concurrent Maven runs may fail on the same missing file."""
    tools_classpath()
    for directory in (HERE, ROOT / "bench/kafka", ROOT / "examples/kafka-connect"):
        classpath(directory / "pom.xml")


def wait(what, condition):
    deadline = time.monotonic() + harness.TIMEOUT_SECONDS
    while not condition():
        check(time.monotonic() < deadline, f"timed out before {what}")
        time.sleep(0.2)


def java(name, path, *arguments):
    return Program(name, JAVA, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "--enable-native-access=ALL-UNNAMED",
                   f"-Djava.io.tmpdir={WORK}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", path, *arguments)


def compaction(cluster):
    records = 1_000_000 if IS_LONG else 200_000
    output = "\n".join(java(
        "LogCompactionTester", tools_classpath(), "org.apache.kafka.tools.LogCompactionTester", "--bootstrap-server", cluster.kafka,
        "--messages", records, "--duplicates", 20, "--percent-deletes", 10, "--topics", 1, "--sleep", 15).finish())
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


def kcat(address, *arguments, text=None):
    return subprocess.run(["kcat", "-b", address, *arguments], input=text, capture_output=True, encoding="utf-8",
                          timeout=harness.TIMEOUT_SECONDS)


def mirror_maker(cluster):
    kafka = Kafka(WORK / "kafka", lambda name, *arguments: java(name, classpath(ROOT / "bench/kafka/pom.xml"), *arguments),
                  options=["num.partitions=2"]).create()
    source = kafka.bootstrap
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
    properties = WORK / "mirror-maker.properties"
    properties.write_text((HERE / properties.name).read_text() + f"kafka.bootstrap.servers={source}\nbalsa.bootstrap.servers={cluster.kafka}\n")
    maker = java("MirrorMaker", classpath(ROOT / "examples/kafka-connect/pom.xml"), "org.apache.kafka.connect.mirror.MirrorMaker",
                 properties, "--clusters", "balsa")
    maker.until("it copied the topic", slowly(lambda: content(cluster.kafka) == expected))

    def committed():
        lag = json.loads("".join(cluster.balsa("group", "lag", "migrants", "-o", "json").finish()))
        return sum(partition.get("committed_offset", 0) for partition in lag["partitions"])

    maker.until("it copied the group", slowly(lambda: "migrants" in "".join(cluster.balsa("group", "list").finish())))
    maker.until("the group had no lag", slowly(lambda: committed() == count))
    maker.finish(terminate=True)
    kafka.kill()

    check(kcat(cluster.kafka, "-P", "-t", "mirrored", "-K", "=", text="new=on Balsa\n").returncode == 0, "the write to Balsa failed")
    resumed = kcat(cluster.kafka, "-G", "migrants", "-X", "auto.offset.reset=earliest", "-e", "mirrored")
    check(resumed.stdout == "on Balsa\n", f"the group continued with {resumed.stdout[:200]!r}: {resumed.stderr}")
    return f"{count} records with their partitions and timestamps, and the position of a group"


def connect(cluster, file):
    """Appends the file to the input, and runs a worker until the copy is complete."""
    with open(WORK / "input.txt", "ab") as text:
        text.write((ROOT / file).read_bytes())
    run = Program("Connect", ROOT / "examples/kafka-connect/run", cluster.kafka, "lines", WORK / "input.txt", WORK / "output.txt")
    result = run.finish()[-1]
    check((WORK / "output.txt").read_bytes() == (WORK / "input.txt").read_bytes(), "Connect wrote more after the copy was complete")
    return result


def connect_and_compact(cluster):
    """The next worker has to find its connectors and positions in compacted files."""
    result = connect(cluster, "pom.xml")
    for topic in ("lines-connect-configs", "lines-connect-offsets", "lines-connect-status"):
        cluster.balsa("topic", "alter", topic, "--config", "max.compaction.lag.ms=1000").finish()
    for topic in ("lines-connect-configs", "lines-connect-offsets", "lines-connect-status"):
        wait(f"{topic} was compacted", lambda: cluster.compactions(f"{topic}-0") == 3)
    return result


def start_processor(path, bootstrap, name):
    """Every instance starts without local state. The instance id lets it replace a killed one at once."""
    properties = WORK / f"{name}.properties"
    properties.write_text("\n".join([
        f"bootstrap.servers={bootstrap}", "processing.guarantee=exactly_once_v2", f"state.dir={WORK / name}",
        "group.instance.id=smoke", "topic.max.compaction.lag.ms=5000"]))
    processor = java(f"the {name} StreamsSmokeTest process", path, SMOKE_TEST, properties, "process")
    processor.until("it was running", lambda: any("-> RUNNING" in line for line in processor.lines))
    return processor


def smoke(cluster):
    """Kills brokers in turn, and then the application, whose successor restores its stores from compacted changelogs."""
    path = classpath(HERE / "pom.xml")
    # A metadata request creates a topic, and needs no JVM.
    for topic in SMOKE_TOPICS:
        check(len(cluster.leaders(topic)) == PARTITIONS, f"{topic} does not have {PARTITIONS} partitions")
    processor = start_processor(path, cluster.kafka, "first")
    arguments = [SMOKE_TEST, WORK / "first.properties", "run"] if IS_LONG else [HERE / "ShortSmokeDriver.java", cluster.kafka]
    driver = java("StreamsSmokeTest run", path, *arguments)
    processor.until("it processed a record", lambda: any(line.startswith("processed") for line in processor.lines))
    kills = 6 if IS_LONG else 3
    for kill in range(kills):
        cluster.kill(kill % 3 + 1)
        time.sleep(5 if IS_LONG else 1)
        cluster.restart_killed()
    processor.until("a changelog was compacted", lambda: cluster.compactions(r"SmokeTest-\S+-changelog-\d+") == 3)
    processor.process.kill()
    processor = start_processor(path, cluster.kafka, "second")
    check("SUCCESS" in driver.finish(), f"StreamsSmokeTest did not succeed{driver.tail()}{processor.tail()}")
    processor.finish(terminate=True)
    return f"SUCCESS with {kills} kills of brokers and one of the application"


def main():
    wanted = [argument for argument in sys.argv[2:] if argument != "--long"]
    # Connect stops after the first stage and continues in the last, so that both the worker and the brokers restart.
    stages = [
        {"compaction": compaction, "word-count": word_count, "connect": connect_and_compact},
        {"smoke": smoke},
        {"mirror-maker": mirror_maker, "connect": lambda cluster: connect(cluster, "README.md")}]
    check(set(wanted) <= {name for stage in stages for name in stage}, f"unknown parts in {wanted}")
    cluster = CompactingCluster(WORK)
    failed = []

    def run(name, part):
        started = time.monotonic()
        try:
            outcome = part(cluster)
        except Failure as failure:
            failed.append((name, failure))
            outcome = f"FAILED: {failure}"
        print(f"{name}: {outcome} ({time.monotonic() - started:.0f} s)", flush=True)

    try:
        download()
        cluster.start()
        for stage in stages:
            with ThreadPoolExecutor() as pool:
                running = [pool.submit(run, name, part) for name, part in stage.items() if not wanted or name in wanted]
            for result in running:
                result.result()
        cluster.balsa("down").finish()
        inspect(cluster)
    except Failure as failure:
        failed.append(("setup or inspection", failure))
    finally:
        cluster.stop()
    if failed:
        cluster.exit_with(failed)


main()
