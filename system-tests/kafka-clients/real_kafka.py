"""A cluster of real Kafka brokers, for the suites that copy from one."""

import shutil
import socket
import uuid

from harness import PORT


class Kafka:
    """Each broker is also a controller, and has a replica of every partition. Brokers are numbered from 1."""

    def __init__(self, directory, java, brokers=1, options=()):
        """java takes a name, a main class and its arguments, and returns a Program with a Kafka broker's class path."""
        self.directory, self.java, self.options = directory, java, options
        self.ports = {broker: PORT + 40 + broker for broker in range(1, brokers + 1)}
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        self.programs = {}

    def create(self):
        """Starts an empty cluster with a new id."""
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir()
        for broker in self.ports:
            self.properties(broker).write_text("\n".join(self.configuration(broker)))
        self.prepare_metadata()
        self.restart_killed()
        return self

    def prepare_metadata(self):
        cluster_id = uuid.uuid4().hex[:21] + "Q"
        for broker in self.ports:
            self.java("StorageTool", "kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", self.properties(broker)).finish()

    def properties(self, broker):
        return self.directory / f"{broker}.properties"

    def membership(self, broker):
        port = self.ports[broker]
        return [
            "process.roles=broker,controller", f"node.id={broker}",
            "controller.quorum.voters=" + ",".join(f"{voter}@127.0.0.1:{first + 10}" for voter, first in self.ports.items()),
            f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 10}", "controller.listener.names=CONTROLLER"]

    def configuration(self, broker):
        replicas, majority = len(self.ports), len(self.ports) // 2 + 1
        internal = ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
        return [
            *self.membership(broker), f"log.dirs={self.directory / str(broker)}",
            f"default.replication.factor={replicas}", f"min.insync.replicas={majority}",
            *(f"{topic}.{option}" for topic in internal for option in (f"replication.factor={replicas}", "num.partitions=1")),
            *(f"{topic}.min.isr={majority}" for topic in internal[1:]),
            "log.cleaner.dedupe.buffer.size=2000000", "group.initial.rebalance.delay.ms=0", *self.options]

    def kill(self, *brokers):
        """Kills all brokers by default."""
        for broker in brokers or list(self.programs):
            process = self.programs.pop(broker).process
            process.kill()
            process.wait()

    def restart_killed(self):
        self.restart(*(self.ports.keys() - self.programs.keys()))

    def restart(self, *brokers):
        for broker in brokers:
            self.programs[broker] = self.java(f"Kafka {broker}", "kafka.Kafka", self.properties(broker))
        for broker, program in self.programs.items():
            program.until("it opened its port", lambda: self.is_listening(broker))

    def is_listening(self, broker):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.ports[broker])) == 0

    def segments(self, topic, partition=0):
        """The log files of the first broker."""
        return sorted((self.directory / "1" / f"{topic}-{partition}").glob("*.log"))


class ZooKeeperKafka(Kafka):
    """A Kafka before 4.0 that keeps its metadata in one ZooKeeper server. The brokers wait for it."""

    ZOOKEEPER_PORT = PORT + 50

    def prepare_metadata(self):
        file = self.directory / "zookeeper.properties"
        file.write_text("\n".join([
            f"dataDir={self.directory / 'zookeeper'}", "clientPortAddress=127.0.0.1", f"clientPort={self.ZOOKEEPER_PORT}",
            "admin.enableServer=false"]))
        self.java("ZooKeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", file)

    def membership(self, broker):
        return [f"broker.id={broker}", f"zookeeper.connect=127.0.0.1:{self.ZOOKEEPER_PORT}", f"listeners=PLAINTEXT://127.0.0.1:{self.ports[broker]}"]
