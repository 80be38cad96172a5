"""The failures of a source whose detection depends on what a real Kafka and its client report."""

import contextlib
import os
import signal

from harness import check
from lab import (Clients, await_copy, await_equal, check_equal, check_fails, cluster, mirror, passed, run_section, start_kafka,
                 states, transactional)

# A producer without sequence numbers survives the loss of its records.
PLAIN = {"enable.idempotence": "false"}


class Failures:
    """The topic "healthy" meets no failure of its own, and has to advance beside the others."""

    def __init__(self):
        self.kafka = start_kafka("auto.create.topics.enable=false", "log.retention.check.interval.ms=500", "log.initial.task.delay.ms=0")
        cluster.start("auto.create.topics.enable=false")
        self.source, self.copy = Clients(self.kafka.bootstrap), Clients(cluster.kafka)
        self.source.create("healthy")
        self.running = self.mirror("run")
        self.advance("healthy")

    def mirror(self, action, *arguments):
        return mirror(action, "--source", self.kafka.bootstrap, *arguments)

    def restart(self, *arguments):
        self.running.process.kill()
        self.running = self.mirror("run", *arguments)

    def advance(self, *topics):
        for topic in topics:
            self.source.send(f"{topic}-0", "abcde", PLAIN)
        await_copy(self.source, self.copy, topics, self.running)

    def create(self, *topics):
        for topic in topics:
            self.source.create(topic)
        self.advance(*topics)

    def await_state(self, state, *topics):
        await_equal("the state", lambda: states(topics), dict.fromkeys(topics, state), self.running)

    def content(self, *topics):
        return [self.copy.bounds(topics), self.copy.read(topics)]

    @contextlib.contextmanager
    def frozen(self):
        self.running.process.send_signal(signal.SIGSTOP)
        yield
        self.running.process.send_signal(signal.SIGCONT)

    def check_stopped(self, topics, content, *causes):
        """Neither this mirror nor a new one changes the copy, and it cannot be promoted."""
        self.await_state("STOPPED", *topics)
        check_fails(mirror("status"), *topics, *causes)
        self.advance("healthy")
        for action in ("run", "promote", "verify"):
            check_fails(self.mirror(action, "--topics", ",".join(topics)), *topics)
        check_equal("the stopped topics", self.content(*topics), content)

    def open_transaction(self):
        source, copy, producer = self.source, self.copy, transactional("forgotten")
        self.create("open")
        source.set_offset("readers", "open-0", 2, "", None)
        await_equal("the group", lambda: copy.offsets("readers"), {"open-0": 2}, self.running)
        source.send("open-0", ["undecided"], producer)
        source.send("open-0", ["behind it"])
        source.set_offset("readers", "open-0", 7, "", None)
        self.await_state("WAITING", "open")
        check_fails(mirror("status"), "transaction", f"producer {source.producer_id('forgotten')}")
        check_fails(self.mirror("promote"), "open-0", "transaction")
        self.advance("healthy")
        check_equal("the copy", [copy.bounds(["open"]), copy.offsets("readers")], [{"open-0": [0, 5]}, {"open-0": 2}])
        source.commit(producer)
        self.advance("open")
        await_equal("the group", lambda: copy.offsets("readers"), {"open-0": 7}, self.running)

    def unusable_offsets(self):
        source, copy, producer = self.source, self.copy, transactional("forgotten")
        source.send_offset(producer, "readers", "open-0", 9)
        # Kafka reveals a group's first pending offset only to a request that names the partition.
        source.send_offset(producer, "newcomers", "open-0", 9)
        source.set_offset("too-far", "open-0", 1000, "", None)
        source.set_offset("bystanders", "open-0", 1, "", None)
        await_equal("another group", lambda: copy.offsets("bystanders"), {"open-0": 1}, self.running)
        check_fails(self.mirror("promote"), "readers", "newcomers", "pending")
        check_equal("the groups", [copy.offsets("readers"), copy.offsets("too-far")], [{"open-0": 7}, {}])
        source.commit(producer)
        await_equal("the group", lambda: copy.offsets("readers"), {"open-0": 9}, self.running)
        check_fails(self.mirror("promote"), "too-far")
        source.set_offset("too-far", "open-0", 3, "", None)
        await_equal("the corrected group", lambda: copy.offsets("too-far"), {"open-0": 3}, self.running)

    def source_down(self):
        content = self.content("healthy")
        self.kafka.kill()
        self.await_state("WAITING", "healthy")
        check_fails(mirror("status"), "source")
        check_equal("the copy", self.content("healthy"), content)
        self.kafka.restart_killed()
        self.advance("healthy")
        self.await_state("COPYING", "healthy", "open")

    def retention_overtakes(self):
        source = self.source
        self.create("overtaken")
        with self.frozen():
            # A fetch that waits at the broker may still get the first batch.
            for _ in range(4):
                source.send("overtaken-0", "abcde", PLAIN)
            source.configure("TOPIC", "overtaken", "retention.bytes", "0")
            await_equal("Kafka's bounds", lambda: source.bounds(["overtaken"]), {"overtaken-0": [25, 25]})
            source.configure("TOPIC", "overtaken", "retention.bytes", "-1")
        self.await_state("STOPPED", "overtaken")
        source.send("overtaken-0", ["after the gap"], PLAIN)
        content = self.content("overtaken")
        start, end = content[0]["overtaken-0"]
        check(start == 0 and end < 25, f"the copy has the bounds {start} and {end}")
        self.check_stopped(["overtaken"], content, f"{end} to 24", "--accept-gap")
        self.restart("--accept-gap", "overtaken-0")
        self.advance("overtaken")

    def topic_replaced(self):
        """The new topic has more records than the copy, and a higher start."""
        topics = ("deleted", "recreated")
        self.create(*topics)
        content = self.content(*topics)
        with self.frozen():
            for topic in topics:
                self.source.delete(topic)
            self.source.create("recreated")
            self.source.send("recreated-0", "ABCDEFGHIJ", PLAIN)
            self.source.delete_records("recreated-0", 3)
        self.check_stopped(topics, content)

    def lost_tail(self):
        """Kafka loses its last batch, as in a power cut. Two of the logs have grown again when the mirror sees them."""
        regrowth = {"shorter": 0, "as-long": 5, "longer": 9}
        self.create(*regrowth)
        sizes = {file: file.stat().st_size for topic in regrowth for file in self.kafka.segments(topic)}
        self.advance(*regrowth)
        content = self.content(*regrowth)
        with self.frozen():
            self.kafka.kill()
            for file, size in sizes.items():
                os.truncate(file, size)
            self.kafka.restart_killed()
            for topic, count in regrowth.items():
                check_equal("the reused offsets", self.source.send(f"{topic}-0", "X" * count, PLAIN), list(range(5, 5 + count)))
        self.check_stopped(list(regrowth), content, "diverged")

    def another_cluster(self):
        content = self.content("healthy")
        with self.frozen():
            self.kafka.kill()
            other = Clients(self.kafka.create().bootstrap)
            for topic in ("healthy", "foreign"):
                other.create(topic)
                other.send(f"{topic}-0", "X" * 100)
        check_fails(self.running, "cluster")
        for action in ("run", "promote"):
            check_fails(self.mirror(action, "--topics", "healthy"), "cluster")
        check_equal("the copy", self.content("healthy"), content)
        check("foreign" not in self.copy.topics(), "a topic of the other cluster was copied")


def main():
    failures = Failures()
    for step in (failures.open_transaction, failures.unusable_offsets, failures.source_down, failures.retention_overtakes,
                 failures.topic_replaced, failures.lost_tail, failures.another_cluster):
        step()
        passed(step.__name__.replace("_", " "))


run_section(main)
