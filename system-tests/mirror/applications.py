"""A Streams application and a Flink job move with their state, while the mirror and brokers on both sides are killed."""

from collections import Counter

from faults import await_progress, killed_balsa_leader, killed_kafka_leader, repeating
from harness import check
from lab import (UNCOMMITTED, WORK, Clients, await_equal, check_equal, check_fails, cluster, libraries, mirror, passed, run_section,
                 start_kafka, start_program, transactional)

GROUPS = ("streams", "flink")
REPARTITION, CHANGELOG = "streams-accounts-repartition", "streams-totals-changelog"


class Payments:
    """Every third transaction is aborted. An account stays in one partition, so its running totals are known."""

    def __init__(self, clients):
        self.clients, self.transactions, self.totals, self.expected = clients, 0, Counter(), []

    def pay(self, kind="busy"):
        self.transactions += 1
        producer, accounts = transactional("payments"), [f"{kind}-{number}" for number in range(10)]
        for partition in range(2):
            self.clients.send(f"payments-{partition}", [f"{account} {self.transactions}" for account in accounts[partition::2]], producer)
        if kind == "busy" and self.transactions % 3 == 0:
            self.clients.abort(producer)
            return
        self.clients.commit(producer)
        self.totals.update(dict.fromkeys(accounts, self.transactions))
        self.expected += [f"{account} {self.totals[account]}" for account in accounts]


def start_streams(bootstrap, state):
    return start_program("StreamsTotals", libraries("examples/kafka-streams"), bootstrap, WORK / state)


def start_flink(bootstrap, *arguments):
    return start_program("FlinkTotals", libraries("system-tests/kafka-applications/flink"), bootstrap, (WORK / "flink").as_uri(), *arguments)


def on_kafka(kafka, source, copy, payments):
    """Returns the savepoint. The applications stop under load, and leave a backlog."""
    arguments = ("--source", kafka.bootstrap)
    streams, flink = start_streams(kafka.bootstrap, "state"), start_flink(kafka.bootstrap, "sink")
    running = mirror("run", *arguments)
    with repeating(payments.pay):
        await_progress(source, copy, GROUPS, running, streams, flink)
        with killed_kafka_leader(kafka, source, "payments"), killed_balsa_leader(CHANGELOG):
            await_progress(source, copy, GROUPS, running, streams, flink)
        passed("the mirror continues without a leader on each side")

        running.process.kill()
        end = source.bounds([REPARTITION])[f"{REPARTITION}-0"][1]
        await_equal("whether Streams has deleted what the copy lacks", lambda: source.bounds([REPARTITION])[f"{REPARTITION}-0"][0] > end, True)
        running = mirror("run", *arguments)
        with killed_kafka_leader(kafka, source, "__consumer_offsets"), killed_balsa_leader("__groups"):
            await_progress(source, copy, GROUPS, running, streams, flink)
        passed("a new mirror continues without the group coordinators, behind the start of the repartition topic")
        check_fails(mirror("promote", *arguments), "streams", "member")
        streams.finish()
        savepoint = flink.finish()[-1]
    payments.pay("backlog")
    await_equal("the members of the application", lambda: source.members("streams"), 0)
    mirror("promote", *arguments, "--verify").finish()
    running.finish(terminate=True)
    for group in GROUPS:
        check_equal(f"the offsets of {group}", copy.offsets(group), source.offsets(group))
        check(0 < len(copy.values(f"{group}-output")) < len(payments.expected), f"{group} has not moved in the middle of its input")
    check(len(source.values("payments", UNCOMMITTED)) > len(payments.expected), "Kafka has no aborted payments")
    return savepoint


def check_totals(copy, payments, *programs):
    for topic in (f"{group}-output" for group in GROUPS):
        await_equal(f"the totals that {topic} lacks", lambda: max(0, len(payments.expected) - len(copy.values(topic))), 0, *programs)
        check_equal(topic, sorted(copy.values(topic)), sorted(payments.expected))


def on_balsa(copy, payments, savepoint):
    streams = start_streams(cluster.kafka, "state")
    # The sink needs a new uid on any other cluster: see docs/guides/migrate-from-kafka.md.
    flink = start_flink(cluster.kafka, "new-sink", f"execution.state-recovery.path={savepoint}", "execution.state-recovery.ignore-unclaimed-state=true")
    with repeating(payments.pay):
        await_progress(copy, copy, GROUPS, streams, flink)
        with killed_balsa_leader("__transactions"):
            await_progress(copy, copy, GROUPS, streams, flink)
    check_totals(copy, payments, streams, flink)
    passed("both continue on Balsa, from a state directory and a savepoint")

    # Only the mirrored part of the changelog has the dormant accounts.
    streams.finish()
    streams = start_streams(cluster.kafka, "empty-state")
    payments.pay("dormant")
    check_totals(copy, payments, streams, flink)
    streams.finish()
    flink.finish()
    check_totals(copy, payments)
    passed(f"{len(payments.expected)} exact totals each, also after a restore from the changelog")


def main():
    kafka = start_kafka(brokers=3)
    cluster.start("auto.create.topics.enable=false")
    source, copy, payments = Clients(kafka.bootstrap), Clients(cluster.kafka), Payments(Clients(kafka.bootstrap))
    for topic in ("payments", "streams-output", "flink-output"):
        source.create(topic, 2)
    payments.pay("dormant")
    savepoint = on_kafka(kafka, source, copy, payments)
    kafka.kill()
    payments.clients = Clients(cluster.kafka)
    on_balsa(copy, payments, savepoint)


run_section(main)
