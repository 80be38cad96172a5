"""Runs Kafka's clients and tools against Balsa. Started by ./check with: CLIENTS_DIRECTORY WORK_DIRECTORY [PART...]

Each echo client takes BOOTSTRAP TOPIC NAME. It produces the lines of its input, "key<TAB>value", with the header
source=NAME. It consumes the topic in the group NAME, and prints partition, offset, timestamp, key, value and headers.
At the end of its input it closes. All settings are the library's defaults, except that it starts at the earliest offset.
"""

import itertools
import json
import os
import re
import signal
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sparse
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from harness import PORT, ROOT, Cluster, Failure, Program, check

HERE = Path(__file__).resolve().parent
CLIENTS, WORK = Path(sys.argv[1]), Path(sys.argv[2])
JDK = Path(os.environ["JAVA_HOME"], "bin") if "JAVA_HOME" in os.environ else Path()
KAFKA_4 = (CLIENTS / "kafka-tools-4.4.0.classpath").read_text()
KAFKA_3 = (CLIENTS / "kafka-clients-3.9.1.classpath").read_text()
cluster = Cluster(WORK)


def java(name, class_path, *arguments):
    return Program(
        name, JDK / "java", "-XX:+UseSerialGC", "-Xmx256m", "--enable-native-access=ALL-UNNAMED",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{WORK / 'classes'}:{class_path}", *arguments)


def javac(class_path, *sources):
    Program("javac", JDK / "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", class_path, "-d", WORK / "classes", *sources).finish()


def tool(name, *arguments):
    return java(name, KAFKA_4, "org.apache.kafka.tools." + name, *arguments)


def kcat(*arguments):
    return Program("kcat", "kcat", "-b", cluster.kafka, *arguments)


def create_topic(name, partitions):
    admin = AdminClient({"bootstrap.servers": cluster.kafka})
    admin.create_topics([NewTopic(name, partitions, 3)])[name].result()
    cluster.leaders(name)


def read_natively(topic, template, *options):
    return cluster.balsa("consume", topic, "--from", "earliest", "--until-end", "--format", template + r"\n", *options).finish()


def read_committed(topic, count):
    """A commit responds before its markers are written, so this first waits for the expected number of records."""
    options = ["--isolation-level", "read_committed"]
    cluster.balsa("consume", topic, "--from", "earliest", "--max-records", count, *options).finish()
    return read_natively(topic, "%v", *options)


class Writer(threading.Thread):
    """Feeds numbered records to every producer until it is stopped."""

    def __init__(self, producers):
        super().__init__(daemon=True)
        self.producers = producers
        self.count = 0
        self.stopping = threading.Event()

    @staticmethod
    def record(name, number):
        return f"{name}:{number}", f"größe 🪵 {number} " + "x" * (number % 200)

    def run(self):
        while not self.stopping.wait(0.1):
            for name, producer in self.producers.items():
                producer.write(["\t".join(self.record(name, self.count))])
            self.count += 1


def echo_clients(topic, prefix=""):
    """Starts every echo client, in a group named by the prefix and the client."""
    javac(KAFKA_3, HERE / "Echo.java")
    os.environ["NODE_PATH"] = str(CLIENTS / "js" / "node_modules")
    consumers = {
        name: java(name, class_path, "Echo", cluster.kafka, topic, prefix + name, *options)
        for name, class_path, options in (
            ("java-4.4", KAFKA_4, []), ("java-4.4-kip-848", KAFKA_4, ["group.protocol", "consumer"]), ("java-3.9", KAFKA_3, []))}
    for name in ("confluent-kafka", "confluent-kafka-kip-848", "kafka-python"):
        consumers[name] = Program(name, sys.executable, HERE / "echo.py", cluster.kafka, topic, prefix + name)
    consumers["kafkajs"] = Program("kafkajs", "node", HERE / "echo.js", cluster.kafka, topic, prefix + "kafkajs")
    return consumers


def clients():
    """Every client writes to one topic and reads all of it, while a leader that is also their coordinator is killed."""
    topic = "shared"
    create_topic(topic, 6)
    consumers = echo_clients(topic)
    producers = dict(consumers)
    # Without -E, kcat exits as soon as any connection breaks.
    consumers["kcat"] = kcat("-G", "kcat", "-X", "auto.offset.reset=earliest", "-E", "-u", "-f", r"%p\t%o\t%T\t%k\t%s\t%h\n", topic)
    producers["kcat"] = kcat("-P", "-E", "-t", topic, "-K", r"\t", "-H", "source=kcat")
    producers["grpc"] = cluster.balsa("produce", topic, "--key-separator", "\t")

    def keys(consumer):
        return {line.split("\t")[3] for line in list(consumer.lines)}

    def await_records(number):
        """Waits until every consumer has a record with at least this number from every producer."""
        for consumer in consumers.values():
            consumer.until(f"it read record {number} of every producer", lambda: set(producers) == {
                key.split(":")[0] for key in keys(consumer) if int(key.split(":")[1]) >= number})

    writer = Writer(producers)
    writer.start()
    await_records(10)
    victim = cluster.leaders("__groups")[0]
    if victim not in cluster.leaders(topic):
        cluster.balsa("partition", "transfer-leader", topic, 0, "--to", victim).finish()
    cluster.kill(victim)
    await_records(writer.count + 10)
    recovered = writer.count
    await_records(recovered + 10)
    writer.stopping.set()
    writer.join()
    producers["kcat"].finish()
    producers["grpc"].finish()

    # Only kafka-python defaults to acks=1, which may lose records in a failover.
    required = {
        Writer.record(name, number)[0]
        for name, number in itertools.product(producers, range(writer.count))
        if name != "kafka-python" or number >= recovered}
    for consumer in consumers.values():
        consumer.until("it read every record", lambda: required <= keys(consumer))

    log = set(read_natively(topic, r"%p\t%o\t%T\t%k\t%v"))
    expected = set()
    for line in log:
        key, value = line.split("\t")[3:]
        name, number = key.split(":")
        check((key, value) == Writer.record(name, int(number)), f"gRPC returned a record that was not written: {line}")
        expected.add(line + ("\t" if name == "grpc" else f"\tsource={name}"))
    for consumer in consumers.values():
        consumer.until("it read the whole log", lambda: len(set(consumer.lines)) >= len(expected))
        different = set(consumer.lines) ^ expected
        check(not different, f"{consumer.name} and gRPC differ in {sorted(different)[:4]}")

    listed = {group["name"]: group for group in json.loads("".join(cluster.balsa("group", "list", "-o", "json").finish()))}
    for name in consumers:
        check(listed[name]["protocol_type"] == ("" if name.endswith("kip-848") else "consumer"), f"unexpected listing {listed[name]}")
    with ThreadPoolExecutor(len(consumers)) as pool:
        list(pool.map(lambda name: consumers[name].finish(terminate=name == "kcat"), consumers))
    cluster.restart_killed()
    rows = describe_groups("--all-groups")
    for name in consumers:
        committed = sum(int(row["CURRENT-OFFSET"]) for row in rows if row["GROUP"] == name)
        check(committed == len(log), f"{name} committed {committed} of {len(log)} records")
    return f"{len(consumers)} clients and gRPC agree on {len(log)} records"


def group_command(*arguments):
    return tool("consumer.group.ConsumerGroupCommand", "--bootstrap-server", cluster.kafka, "--timeout", 60000, *arguments).finish()


def describe_groups(*arguments):
    lines = [line.split() for line in group_command("--describe", *arguments) if line.strip()]
    header = next(line for line in lines if line[0] == "GROUP")
    return [dict(zip(header, line)) for line in lines if len(line) == len(header) and line != header]


def verifiable():
    """VerifiableProducer, VerifiableConsumer and TransactionalMessageCopier, while each coordinator is killed once."""
    for topic, partitions in (("verifiable", 3), ("input", 1), ("output", 3)):
        create_topic(topic, partitions)
    server = ["--bootstrap-server", cluster.kafka, "--topic", "verifiable"]
    producer = tool("VerifiableProducer", *server, "--throughput", 100, "--acks", -1)
    consumer = tool("VerifiableConsumer", *server, "--group-id", "verifiable", "--verbose")

    def values(program, name):
        return {event["value"] for event in program.events() if event["name"] == name}

    consumer.until("it read a record", lambda: values(consumer, "record_data"))
    inputs = []
    for coordinator in ("__transactions", "__groups"):
        batch = [str(len(inputs) + number) for number in range(1000)]
        inputs += batch
        kcat("-P", "-t", "input").write(batch).finish()
        copier = tool(
            "TransactionalMessageCopier", "--broker-list", cluster.kafka, "--input-topic", "input", "--input-partition", 0,
            "--output-topic", "output", "--consumer-group", "copier", "--transactional-id", "copier", "--transaction-size", 25,
            "--enable-random-aborts", "--group-mode", "--use-group-metadata")
        copier.until("it committed", lambda: any(event["totalProcessed"] > 0 for event in copier.events()))
        # Pausing the copier ensures that it still has work when the broker dies.
        copier.process.send_signal(signal.SIGSTOP)
        cluster.kill(cluster.leaders(coordinator)[0])
        check(copier.events()[-1]["totalProcessed"] < len(batch), f"the copier had finished before the kill{copier.tail()}")
        copier.process.send_signal(signal.SIGCONT)
        copier.finish()
        cluster.restart_killed()
    copied = read_committed("output", len(inputs))
    check(sorted(copied) == sorted(inputs), f"the copier turned {len(inputs)} records into {len(copied)}, {len(set(copied))} of them distinct")
    check(sorted(kcat("-C", "-t", "output", "-e", "-q").finish()) == sorted(inputs), "kcat and gRPC differ in the committed output")
    aborted = len(read_natively("output", "%v", "--isolation-level", "read_uncommitted")) - len(copied)
    check(aborted > 0, "no transaction was aborted")

    before = len(values(producer, "producer_send_success"))
    producer.until("it wrote again", lambda: len(values(producer, "producer_send_success")) > before)
    producer.finish(terminate=True)
    acknowledged = values(producer, "producer_send_success")
    consumer.until("it read every acknowledged record", lambda: acknowledged <= values(consumer, "record_data"))
    members = describe_groups("--group", "verifiable")
    check(len(members) == 3 and all(row["CONSUMER-ID"] != "-" for row in members), f"unexpected description {members}")
    consumer.finish(terminate=True)
    check(any(event["name"] == "offsets_committed" and event["success"] for event in consumer.events()), "VerifiableConsumer never committed")
    return f"{len(acknowledged)} acknowledged records read; {len(copied)} copied exactly once, {aborted} aborted"


def tools():
    """ClientCompatibilityTest, TopicCommand and ConsumerGroupCommand."""

    def compatibility():
        create_topic("compatibility", 1)
        output = tool(
            "ClientCompatibilityTest", "--bootstrap-server", cluster.kafka, "--topic", "compatibility", "--num-cluster-nodes", 3,
            "--offsets-for-times-supported", "true", "--cluster-id-supported", "true", "--expect-record-too-large-exception", "false",
            "--create-topics-supported", "true", "--describe-acls-supported", "true", "--describe-configs-supported", "true",
            "--idempotent-producer-supported", "true").finish()
        check("SUCCESS." in output, f"ClientCompatibilityTest printed {output}")

    def topic_command(*arguments):
        return "\n".join(tool("TopicCommand", "--bootstrap-server", cluster.kafka, *arguments).finish())

    def topics():
        topic_command("--create", "--topic", "managed", "--partitions", 2, "--replication-factor", 3, "--config", "retention.ms=3600000")
        topic_command("--alter", "--topic", "managed", "--partitions", 3)
        described = topic_command("--describe", "--topic", "managed")
        check(re.search(r"PartitionCount: 3\s+ReplicationFactor: 3.*retention.ms=3600000", described), f"unexpected description {described}")
        topic_command("--delete", "--topic", "managed")
        check("managed" not in topic_command("--list").split(), "the deleted topic is listed")

    def groups():
        create_topic("reset", 1)
        kcat("-P", "-t", "reset").write("abcde").finish()
        group_command("--reset-offsets", "--group", "reset", "--topic", "reset", "--to-offset", 2, "--execute")
        rows = describe_groups("--group", "reset")
        check([(row["CURRENT-OFFSET"], row["LAG"]) for row in rows] == [("2", "3")], f"unexpected description {rows}")
        check("reset" in group_command("--list"), "the group is not listed")
        deleted = "".join(group_command("--delete", "--group", "reset"))
        check("was successful" in deleted, f"unexpected result {deleted}")

    # It allows itself ten seconds in all, so it runs alone.
    compatibility()
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda part: part(), (topics, groups)))
    return "passed"


class ToolShell:
    """Runs Kafka's tools one after another in one JVM."""

    def __init__(self):
        javac(KAFKA_4, HERE / "ToolShell.java")
        self.jvm = java("ToolShell", KAFKA_4, "ToolShell")

    def run(self, name, arguments):
        first = len(self.jvm.lines)
        self.jvm.write(["\t".join([name, "--bootstrap-server", cluster.kafka, *arguments.split()])])
        self.jvm.until(f"{name} {arguments} ended", lambda: any(line.startswith("exit ") for line in self.jvm.lines[first:]))
        *output, status = self.jvm.lines[first:]
        check(status == "exit 0", f"{name} {arguments} failed{self.jvm.tail()}")
        return "\n".join(output)

    def expect(self, name, arguments, pattern, found=True):
        """Repeats a read, since it may go to a broker that is behind."""
        self.jvm.until(
            f"{name} {arguments} {'printed' if found else 'omitted'} {pattern}",
            lambda: bool(re.search(pattern, self.run(name, arguments))) == found)


def configs_tool(shell):
    create_topic("configured", 1)
    # The entity, an option, the arguments that list it among others, and how it is shown if not as it was set.
    for entity, option, listing, *shown in [
        ("--user alice", "producer_byte_rate=4096", "--entity-type users"),
        ("--user alice", "SCRAM-SHA-512=[iterations=5000,password=secret]", "--entity-type users", "SCRAM-SHA-512=iterations=5000"),
        ("--user-defaults", "request_percentage=12.5", "--entity-type users"),
        ("--client loader", "consumer_byte_rate=100", "--entity-type clients"),
        ("--client-defaults", "controller_mutation_rate=7", "--entity-type clients"),
        ("--user alice --client-defaults", "consumer_byte_rate=200", "--entity-type users --entity-type clients"),
        ("--ip 127.0.0.9", "connection_creation_rate=30", "--entity-type ips"),
        ("--ip-defaults", "connection_creation_rate=40", "--entity-type ips"),
        ("--topic configured", "flush.ms=1234", "--entity-type topics"),
        ("--entity-type brokers --entity-default", "log.retention.ms=777777777", "--entity-type brokers --all"),
        ("--entity-type brokers --entity-name 2", "log.cleaner.threads=2", "--entity-type brokers"),
        ("--group tuned", "consumer.session.timeout.ms=50000", "--entity-type groups"),
        ("--broker-logger 2", "dev.balsa.kafka=ERROR", "--broker-logger 2 --all"),
    ]:
        pattern = re.escape(shown[0] if shown else option)
        shell.run("ConfigCommand", f"--alter {entity} --add-config {option}")
        shell.expect("ConfigCommand", f"--describe {entity}", pattern)
        shell.expect("ConfigCommand", f"--describe {listing}", pattern)
        shell.run("ConfigCommand", f"--alter {entity} --delete-config {option.partition('=')[0]}")
        shell.expect("ConfigCommand", f"--describe {listing}", pattern, found=False)


def transactions_tool(shell):
    create_topic("blocked", 1)
    name, partition = "TransactionsCommand", "--topic blocked --partition 0"
    for offset, ending in enumerate([f"abort {partition} --start-offset 0", "forceTerminateTransaction --transactionalId stuck"]):
        producer = Producer({"bootstrap.servers": cluster.kafka, "transactional.id": "stuck", "transaction.timeout.ms": 900_000})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("blocked", "open")
        check(producer.flush(60) == 0, "the record was not written")
        shell.expect(name, "list --duration-filter 0 --transactional-id-pattern st.ck", r"stuck.*Ongoing")
        shell.expect(name, "list --duration-filter 900000", "stuck", found=False)
        shell.expect(name, "describe --transactional-id stuck", r"Ongoing.*blocked-0")
        shell.expect(name, f"describe-producers {partition}", rf"\s{offset}\s*$")
        # At least one of the two brokers is a follower.
        for scope in ("--topic blocked", "--broker-id 1", "--broker-id 2"):
            hanging = shell.run(name, f"find-hanging {scope} --max-transaction-timeout 0")
            check("blocked" not in hanging, f"a transaction that its coordinator knows is reported as hanging: {hanging}")
        shell.run(name, ending)
        shell.expect(name, f"describe-producers {partition}", r"\sNone\s*$")
    check(kcat("-C", "-t", "blocked", "-e", "-q").finish() == [], "an aborted record is visible")


def administration():
    """ConfigCommand and TransactionsCommand."""
    shell = ToolShell()
    configs_tool(shell)
    transactions_tool(shell)
    shell.jvm.finish()
    return "passed"


def reassignment_tool(shell):
    name, plan, topics = "reassign.ReassignPartitionsCommand", WORK / "plan.json", WORK / "topics.json"
    shell.run("TopicCommand", "--create --topic moved --replica-assignment 1")
    kcat("-P", "-t", "moved").write(["x" * 10_000] * 1_000).finish()
    shell.expect("LogDirsCommand", "--describe --topic-list moved", r'"partition":"moved-0","size":10\d{6},')
    topics.write_text(json.dumps({"version": 1, "topics": [{"topic": "moved"}]}))
    plan.write_text(shell.run(name, f"--generate --topics-to-move-json-file {topics} --broker-list 2").split()[-1])
    planned = f"--reassignment-json-file {plan}"

    shell.run(name, f"--execute {planned} --throttle 1024")
    shell.expect(name, "--list", "moved-0: replicas: 2,1. adding: 2. removing: 1.")
    shell.expect("LogDirsCommand", "--describe --broker-list 2", "moved-0")
    shell.expect(name, f"--verify {planned}", "still in progress")
    check("Successfully cancelled" in shell.run(name, f"--cancel {planned}"), "the move was not cancelled")
    shell.expect(name, "--list", "No partition reassignments")
    shell.expect("LogDirsCommand", "--describe --broker-list 2", "moved-0", found=False)

    directory = re.search(r'"logDir":"([^"]+)"', shell.run("LogDirsCommand", "--describe --broker-list 2"))[1]
    plan.write_text(json.dumps({"version": 1, "partitions": [
        {"topic": "moved", "partition": 0, "replicas": [2, 3, 1], "log_dirs": [directory, "any", "any"]}]}))
    shell.run(name, f"--execute {planned} --throttle 1024 --replica-alter-log-dirs-throttle 1024 --timeout 60000")
    shell.run(name, f"--execute {planned} --throttle 100000000 --additional")
    shell.expect(name, f"--verify {planned}", "(?s)moved-0 is completed.*completed successfully.*Clearing topic-level throttles")
    shell.run("TopicCommand", "--alter --topic moved --partitions 2 --replica-assignment 2:3:1,3:1:2")
    shell.expect("TopicCommand", "--describe --topic moved", r"(?s)Isr: 2,3,1.*Isr: 3,1,2")
    shell.run("LeaderElectionCommand", "--election-type preferred --topic moved --partition 0")
    shell.expect("TopicCommand", "--describe --topic moved", r"Leader: 2\s+Replicas: 2,3,1")
    shell.expect("TopicCommand", "--describe --under-replicated-partitions", "Partition", found=False)
    for kind in ("preferred", "unclean"):
        shell.run("LeaderElectionCommand", f"--election-type {kind} --all-topic-partitions")


def quorum_tool(shell):
    name, config = "MetadataQuorumCommand", WORK / "controller.properties"
    shell.expect(name, "describe --status", r"MaxFollowerLag:\s+0")
    node, directory = re.search(r"(?m)^(\d)\s+(\S+).*Follower", shell.run(name, "describe --replication --human-readable")).groups()
    shell.run(name, f"remove-controller --controller-id {node} --controller-directory-id={directory}")
    shell.expect(name, "describe --replication", "Observer")
    (WORK / "meta.properties").write_text(f"version=0\ndirectory.id={directory}\n")
    config.write_text(
        f"node.id={node}\nprocess.roles=controller\nmetadata.log.dir={WORK}\n"
        "controller.listener.names=CONTROLLER\nlisteners=CONTROLLER://localhost:9093\n")
    shell.run(name, f"--command-config {config} add-controller")
    shell.expect(name, "describe --replication", "(?s)Follower.*Follower")


def partitions():
    """The reassignment, log-dirs, leader-election and metadata-quorum tools, and the filters of TopicCommand."""
    shell = ToolShell()
    reassignment_tool(shell)
    quorum_tool(shell)
    cluster.balsa("topic", "create", "single", "--replica-assignment", 3).finish()
    cluster.kill(3)
    shell.expect("TopicCommand", "--describe --unavailable-partitions", r"single.*Leader: none")
    shell.expect("TopicCommand", "--describe --under-min-isr-partitions", "single")
    for selection in ("under-replicated", "at-min-isr"):
        shell.expect("TopicCommand", f"--describe --{selection}-partitions", r"moved.*Isr: 2,1\s")
    cluster.restart_killed()
    shell.expect("TopicCommand", "--describe --under-replicated-partitions", "Partition", found=False)
    shell.jvm.finish()
    return "passed"


def accepted_offsets(consumers):
    """The records whose acknowledgement a VerifiableShareConsumer saw succeed, which it may for each only once."""
    events = [event for consumer in consumers for event in consumer.events()]

    def records(event):
        return [(each["partition"], offset) for each in event["partitions"] for offset in each["offsets"]]

    confirmed = [record for event in events if event["name"] == "offsets_acknowledged" and event["success"] for record in records(event)]
    check(len(set(confirmed)) == len(confirmed), "a record was accepted twice")
    return set(confirmed)


def queues():
    """VerifiableShareConsumer, the console share consumer and the share-groups tool, while leaders and the coordinator are killed."""
    topic, name = "jobs", "consumer.group.ShareGroupCommand"
    create_topic(topic, 3)
    shell = ToolShell()
    for group in ("workers", "console"):
        shell.run("ConfigCommand", f"--alter --group {group} --add-config share.auto.offset.reset=earliest")
    server = ["--bootstrap-server", cluster.kafka, "--topic", topic]
    producer = tool("VerifiableProducer", *server, "--throughput", 50, "--acks", -1, "--repeating-keys", 100)
    workers = [
        tool("VerifiableShareConsumer", *server, "--group-id", "workers", "--acknowledgement-mode", mode, "--verbose")
        for mode in ("auto", "sync")]
    console = tool("consumer.ConsoleShareConsumer", *server, "--group", "console")

    def values(kind, *programs):
        return {event["value"] for program in programs for event in program.events() if event["name"] == kind}

    def await_delivery():
        written = values("producer_send_success", producer)
        workers[0].until("the workers had every record", lambda: written <= values("record_data", *workers))
        console.until("it printed every record", lambda: written <= set(console.lines))

    def await_progress():
        for worker in workers:
            before = len(accepted_offsets([worker]))
            worker.until("it accepted more records", lambda: len(accepted_offsets([worker])) > before + 10)
        await_delivery()

    await_progress()
    for led in ("__groups", topic):
        cluster.kill(cluster.leaders(led)[0])
        await_progress()
        shell.expect(name, "--describe --group workers --state", r"workers.*Stable\s+2")
        cluster.restart_killed()
    producer.finish(terminate=True)
    await_delivery()
    shell.expect(name, "--list", "workers")
    shell.expect(name, "--describe --group workers --members", r"(?s)jobs:\d.*jobs:\d")
    shell.expect(name, "--describe --group workers --offsets --verbose", r"(?m)(^workers\s+jobs\s.*\s0 *\n){3}")
    for consumer in (*workers, console):
        consumer.finish(terminate=True)
    accepted = accepted_offsets(workers)

    shell.expect(name, "--describe --group workers --state", "Empty")
    shell.run(name, f"--reset-offsets --group workers --topic {topic} --to-earliest --execute")
    shell.expect(name, "--describe --group workers --offsets", r"(?m)(^workers\s+jobs\s+\d\s+0\s.*\n){3}")
    check("Successful" in shell.run(name, f"--delete-offsets --group workers --topic {topic}"), "the offsets were not deleted")
    shell.run(name, "--delete --group console")
    shell.expect(name, "--list", "console", found=False)
    shell.jvm.finish()
    return f"{len(values('record_data', *workers))} records delivered, {len(accepted)} of them confirmed as accepted"


def gaps():
    """Every client reads a mirrored log with gaps of billions of offsets, and reaches lag 0."""
    topic = sparse.SparseTopic("gaps")
    topic.gap(3)
    topic.write({7: "a", 2_000_000_000: "b"}, 1_000, sparse.GZIP | sparse.LOG_APPEND_TIME)
    topic.gap(20)
    topic.write({1: "c", 2_000_000_000: "d"}, 2_000)
    topic.write({1: "d"}, 3_000)
    topic.gap(2)
    consumers = echo_clients(topic.name, "gaps-")
    consumers["grpc"] = cluster.balsa("consume", topic.name, "--group", "gaps-grpc", "--from", "earliest", "--format", r"%p\t%o\t%T\t%k\t%v\t\n")
    consumers["kcat"] = kcat(
        "-G", "gaps-kcat", "-X", "auto.offset.reset=earliest", "-X", "isolation.level=read_uncommitted", "-u", "-f", r"%p\t%o\t%T\t%k\t%s\t\n", topic.name)
    for consumer in consumers.values():
        consumer.until("it read the first records", lambda: len(consumer.lines) >= len(topic.lines))
    topic.write({5: "e"})
    topic.gap(1)

    def committed(name):
        offsets = sparse.call("OffsetService/FetchOffsets", group="gaps-" + name).get("offsets", [])
        return [int(offset["offset"]) for offset in offsets]

    for name, consumer in consumers.items():
        consumer.until("it read every record", lambda: len(consumer.lines) >= len(topic.lines))
        check(consumer.lines == topic.lines, f"{name} read {consumer.lines}")
        # kafkajs commits only records, on Kafka too.
        if name != "kafkajs":
            consumer.until("it committed the end offset", lambda: committed(name) == [topic.end])
        consumer.finish(terminate=name in ("grpc", "kcat"))
    offsets = [line.split("\t")[1] for line in topic.lines]
    check(read_natively(topic.name, "%o") == offsets, "balsa consume --until-end read other offsets")
    check(kcat("-C", "-t", topic.name, "-e", "-f", r"%o\n").finish() == offsets, "kcat -e read other offsets")

    sparse.call("MirrorService/PromoteMirrors", topics=[{"topic": topic.name, "topicId": topic.id, "endOffsets": [topic.end]}])
    cluster.balsa("queue", "create", "gaps-queue", topic.name, "--from", "earliest").finish()
    worker = tool("consumer.ConsoleShareConsumer", "--bootstrap-server", cluster.kafka, "--topic", topic.name, "--group", "gaps-queue")
    worker.until("the backlog was 0", lambda: worker.lines.count("v") == len(offsets) and int(
        sparse.call("QueueService/DescribeQueue", group="gaps-queue")["queues"][0]["counts"]["backlog"]) == 0)
    worker.finish(terminate=True)
    return f"{len(consumers)} consumers and a share group passed {topic.end} offsets"


def ports():
    """Each protocol goes to each wrong port of one broker, whose log must name the right one."""
    log = cluster.directory / "broker-1" / "server.log"
    check("WrongPortLog" not in log.read_text(), "a client or broker at the right port was logged")
    port = {"gRPC": PORT, "peer": PORT + 100, "HTTP": PORT + 200, "Kafka": PORT + 300}
    # The HTTP port speaks HTTP/2 too, so it takes the headers of a call to reveal gRPC.
    headers = b"\x83\x86\x04\x0b/balsa.v1/x\x01\x09localhost\x0f\x10\x10application/grpc"
    call = bytes.fromhex(f"000000 04 00 00000000 {len(headers):06x} 01 05 00000001") + headers
    greetings = {
        "gRPC": b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + call, "HTTP": b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "Kafka": bytes.fromhex("0000000a 0012 0000 00000001 ffff")}
    mistakes = [pair for pair in itertools.product(greetings, port) if pair[0] != pair[1]]
    cluster.balsa("topic", "list", "--bootstrap", f"127.0.0.1:{port['peer']}").finish()
    for client, reached in mistakes:
        with socket.create_connection(("127.0.0.1", port[reached]), 60) as connection:
            connection.sendall(greetings[client])
            warning = f"{client} client at 127.0.0.1 connected to the {reached} port; connect it to 127.0.0.1:{port[client]} "
            deadline = time.monotonic() + 60
            while warning not in log.read_text():
                check(time.monotonic() < deadline, f"the log lacks '{warning}'")
                time.sleep(0.1)
    return f"{len(mistakes)} mistakes logged"


# Ports the examples to kafka-clients, in this order.
RENAMES = [
    (r"import dev\.balsa\.client\.BalsaException;\n", ""),
    (r"failure instanceof BalsaException e && e\.definitelyNotWritten\(\)", "false"),
    (r"dev\.balsa\.client\.(ClientTimeout|TransactionAbortable)", r"org.apache.kafka.common.errors.\1"),
    (r"dev\.balsa\.client\.(consumer|producer)", r"org.apache.kafka.clients.\1"),
    (r"dev\.balsa\.client", "org.apache.kafka.common"),
    (r"ClientTimeoutException", "TimeoutException"),
    (r"Balsa(Consumer|Producer)", r"Kafka\1"),
    (r"Map<String, String> options", "Map<String, Object> options"),
]


def examples():
    """The programs of examples/java, with kafka-clients in place of Balsa's client."""
    sources = []
    for example in (ROOT / "examples" / "java").glob("*.java"):
        if example.stem in ("EventSourcedAccount", "WorkQueue"):
            continue  # Kafka has neither conditional appends nor queue workers.
        text = example.read_text()
        for pattern, replacement in RENAMES:
            text = re.sub(pattern, replacement, text)
        sources.append(WORK / example.name)
        sources[-1].write_text(text)
    javac(KAFKA_4, *sources)
    create_topic("examples", 4)
    create_topic("upper-case", 4)

    def run(expected, names, *arguments):
        for program in [java(name, KAFKA_4, name, cluster.kafka, "examples", *arguments) for name in names]:
            check(expected in "".join(program.finish()), f"{program.name} did not print '{expected}'{program.tail()}")

    run(" 100 records", ["FireAndForgetProducer", "SynchronousProducer", "AsynchronousProducer"])
    run("read 300 records", ["AutoCommitConsumer", "SynchronousCommitConsumer", "AsynchronousCommitConsumer"], 300)
    run("both together read", ["SharedGroup"], 300)
    run("", ["ConsumeTransformProduce"], "upper-case", "upper-case-1", "--until-end")
    copied = read_committed("upper-case", 300)
    check(len(set(copied)) == len(copied) == 300, f"ConsumeTransformProduce wrote {len(copied)} of 300 records")
    return f"{len(sources)} programs passed"


def main():
    parts = {part.__name__: part for part in (clients, verifiable, tools, administration, partitions, queues, gaps, ports, examples)}
    names = sys.argv[3:] or list(parts)
    if not set(names) <= set(parts):
        sys.exit(f"error: the parts are {', '.join(parts)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    name = "start"
    try:
        cluster.start()
        for name in names:
            started = time.monotonic()
            print(f"{name}: {parts[name]()} ({time.monotonic() - started:.0f} s)", flush=True)
    except Failure as failure:
        cluster.exit_with([(name, failure)])
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
