"""After `promote --force` under transactional load and kills, no group skips a record, and no aborted record is visible."""

import random

from faults import await_progress, killed_balsa_leader, killed_kafka_leader, repeating
from harness import check
from lab import UNCOMMITTED, Clients, await_equal, check_equal, cluster, mirror, passed, run_section, start_kafka, states, transactional


class Pipeline:
    """Writes an input, and copies it to an output with the offset of a group. Every transaction is first tried and aborted."""

    def __init__(self, name, clients):
        self.name, self.clients, self.steps = name, clients, 0
        self.topics = self.input, self.output = f"{name}-input", f"{name}-output"
        self.producer, self.padding = transactional(name), 0
        for topic in self.topics:
            clients.create(topic, 2)

    def step(self):
        self.steps += 1
        clients, partition, values = self.clients, self.steps % 2, [f"{self.steps}.{index}" for index in range(5)]
        outcomes = (("aborted", clients.abort), ("committed", clients.commit))
        for outcome, end in outcomes:
            offsets = clients.send(f"{self.input}-{partition}", [f"{outcome} {value}" for value in values], self.producer)
            end(self.producer)
        for outcome, end in outcomes:
            records = [{"key": random.randbytes(self.padding).hex(), "value": f"{outcome} {value}"} for value in values]
            clients.send(f"{self.output}-{1 - partition}", records, self.producer)
            clients.send_offset(self.producer, self.name, f"{self.input}-{partition}", offsets[-1] + 1)
            end(self.producer)

    def force(self):
        mirror("promote", "--force", "--yes", "--topics", f"{self.name}-.*").finish()

    def check_copy(self, source, copy):
        originals, bounds = source.read(self.topics), copy.bounds(self.topics)
        prefixes = {name: [one for one in records if one.offset < bounds[name][1]] for name, records in originals.items()}
        check_equal("the promoted topics", copy.read(self.topics, UNCOMMITTED), prefixes)
        lost = sum(len(originals[name]) - len(prefixes[name]) for name in originals)
        check(lost > 0, "the mirror had no lag")
        check("aborted 1.0" in source.values(self.output, UNCOMMITTED), "Kafka has no aborted record")
        for partition, offset in copy.offsets(self.name).items():
            check(0 < offset <= bounds[partition][1], f"the group is at {offset} of {partition}, whose bounds are {bounds[partition]}")
        inputs, remaining = set(copy.values(self.input)), set(copy.values(self.input, {"group.id": self.name}))
        check(remaining < inputs, "the group starts over")
        check_equal("the records that the group skips", inputs - remaining - set(copy.values(self.output)), set())
        for partition, (_, end) in bounds.items():
            check_equal(f"the next offset of {partition}", copy.send(partition, ["promoted"]), [end])
        passed(f"{self.name} source: a committed prefix without the last {lost} records; the group has {len(remaining)} of {len(inputs)} left")


def main():
    kafka = start_kafka(brokers=3)
    cluster.start("auto.create.topics.enable=false")
    source, copy = Clients(kafka.bootstrap), Clients(cluster.kafka)
    live, lost = Pipeline("live", Clients(kafka.bootstrap)), Pipeline("lost", Clients(kafka.bootstrap))
    running = mirror("run", "--source", kafka.bootstrap, "--rate-limit", "20KiB")
    with repeating(live.step), repeating(lost.step):
        await_progress(source, copy, ("live", "lost"), running)
        with killed_kafka_leader(kafka, source, live.output), killed_balsa_leader(lost.output):
            await_progress(source, copy, ("live", "lost"), running)
        passed("the mirror continues without a leader on each side")

        # The outputs now exceed the rate limit, so offsets that were copied too early would be ahead of them.
        live.padding = lost.padding = 10_000
        goal = lost.steps + 40
        await_equal("whether the load has continued", lambda: lost.steps >= goal, True, running)
        with killed_balsa_leader(live.input):
            live.force()
        await_equal("the state", lambda: states([live.output]), {live.output: "SOURCE_WRITTEN"}, running)
        # The kill interrupts the load, which continues after the restart.
        kafka.kill()
        lost.force()
        kafka.restart_killed()
    live.check_copy(source, copy)
    lost.check_copy(source, copy)


run_section(main)
