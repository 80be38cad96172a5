"""Moves from older Kafka versions: their limits on timestamps, many groups while a broker is down, and an unclean election."""

import time

from lab import (WORK, Clients, await_copy, await_equal, check_equal, check_fails, check_rejected, cluster, mirror, old_kafka, passed,
                 run_section, states, transactional)
from real_kafka import Kafka, ZooKeeperKafka

HOUR_MS = 3_600_000
TOMORROW, YESTERDAY = 24 * HOUR_MS, -24 * HOUR_MS
DIFFERENCE = {"message.timestamp.difference.max.ms": str(HOUR_MS)}
# By topic, its options and the distances from the present at which it rejects a timestamp.
LIMITS_2_8 = {"unlimited": ({}, []), "limited": (DIFFERENCE, [TOMORROW, YESTERDAY])}
LIMITS_3_9 = {**LIMITS_2_8, "overridden": (DIFFERENCE | {"message.timestamp.after.max.ms": str(2 * TOMORROW)}, [YESTERDAY])}

GROUPS, PARTITIONS, RECORDS = 2000, 12, 200
MOVING, STAYING = ["orders", "payments", "shipments", "invoices", "returns"], ["clicks", "logs"]
DOWN, OTHER = 1, 2


def timed(action, *arguments):
    started = time.monotonic()
    mirror(action, *arguments).finish()
    passed(f"{action} takes {time.monotonic() - started:.0f} s")


def timestamp_limits(version, source, copy, limits):
    topics = {f"{name}-{version}": limit for name, limit in limits.items()}

    def check_limits(clients):
        for topic, (_, rejected) in topics.items():
            for distance in (0, TOMORROW, YESTERDAY):
                def send():
                    clients.send(f"{topic}-0", [{"value": "v", "timestamp": int(time.time() * 1000) + distance}])

                if distance in rejected:
                    check_rejected(send, "InvalidTimestamp")
                else:
                    send()

    for topic, (options, _) in topics.items():
        source.create(topic, 1, options)
    check_limits(source)
    arguments = ("--source", source.bootstrap, "--topics", ",".join(topics))
    mirror("plan", *arguments).finish()
    running = mirror("run", *arguments)
    await_copy(source, copy, list(topics), running)
    running.finish(terminate=True)
    mirror("promote", *arguments, "--verify").finish()
    check_limits(copy)
    for topic in topics:
        copy.delete(topic)
    passed(f"topics from Kafka {version} accept the same timestamps after the promotion")


def positions(round_):
    """A quarter of the groups read a topic that moves. Every fifth group reads all partitions of its topic, and the others two."""
    groups = {}
    for index in range(GROUPS):
        topics = STAYING if index % 4 else MOVING
        topic, count = topics[index // 20 % len(topics)], 2 if index % 5 else PARTITIONS
        groups[f"{topic}-reader-{index}"] = {
            f"{topic}-{(index + each) % PARTITIONS}": round_ * RECORDS + (index + each) % (RECORDS + 1) for each in range(count)}
    return groups


def work(source, round_):
    """Writes to every partition, and moves every group into the new records."""
    for topic in MOVING + STAYING:
        for partition in range(PARTITIONS):
            source.send(f"{topic}-{partition}", [f"{topic} {partition} {round_} {index}" for index in range(RECORDS)])
    source.set_offsets(positions(round_))


def moving(groups):
    return {group: offsets for group, offsets in groups.items() if group.startswith(tuple(MOVING))}


def many_groups(source, copy):
    arguments = ("--source", source.bootstrap, "--topics", ",".join(MOVING))
    timed("plan", *arguments)
    started, running = time.monotonic(), mirror("run", *arguments)
    await_copy(source, copy, MOVING, running)
    await_equal("the groups", copy.all_offsets, moving(positions(0)), running)
    passed(f"run has copied all records and offsets after {time.monotonic() - started:.0f} s")
    await_equal("the states", lambda: states(MOVING), dict.fromkeys(MOVING, "COPYING"), running)
    timed("status")
    timed("verify", *arguments)
    work(source, 1)
    timed("promote", *arguments, "--verify")
    running.finish(terminate=True)
    check_equal("the records", copy.read(MOVING), source.read(MOVING))
    check_equal("the groups at the source", source.all_offsets(), positions(1))
    check_equal("the groups on the copy", copy.all_offsets(), moving(positions(1)))
    check_equal("the next offset", copy.send(f"{MOVING[0]}-0", ["promoted"]), [2 * RECORDS])
    passed(f"{len(moving(positions(1)))} of {GROUPS} groups have moved while a broker was down")


def unclean_election(kafka, source, copy):
    """The broker that was down becomes the leader, without the records since. The log is first shorter, and then longer."""
    # A producer without sequence numbers survives the loss of its records.
    plain, arguments = {"enable.idempotence": "false"}, ("--source", source.bootstrap, "--topics", "unclean")
    source.send("unclean-0", "fghij", plain)
    running = mirror("run", *arguments)
    await_copy(source, copy, ["unclean"], running)
    content = copy.read(["unclean"])
    kafka.kill(OTHER)
    kafka.restart(DOWN)
    check_fails(running, "unclean-0", "diverged")
    check_equal("the source's records", source.values("unclean"), list("abcde"))
    check_fails(mirror("status"), "unclean-0", "diverged")
    for action in ("verify", "promote"):
        check_fails(mirror(action, *arguments), "unclean-0", "diverged")
    check_equal("the reused offsets", source.send("unclean-0", "FGHIJKL", plain), list(range(5, 12)))
    for action in ("run", "verify", "promote"):
        check_fails(mirror(action, *arguments), "unclean-0", "diverged")
    check_equal("the copy", copy.read(["unclean"]), content)
    check_rejected(lambda: copy.send("unclean-0", ["early"]), "promote")
    passed("an unclean election stops the mirror, and the copy keeps its records")


def from_2_8(copy):
    kafka = ZooKeeperKafka(WORK / "kafka-2.8", old_kafka("2.8.2")).create()
    source = Clients(kafka.bootstrap)
    timestamp_limits("2.8", source, copy, LIMITS_2_8)
    source.program.process.kill()
    kafka.kill()


def from_3_9(copy):
    kafka = Kafka(WORK / "kafka-3.9", old_kafka("3.9.2"), 3, ["offsets.topic.num.partitions=50"]).create()
    source = Clients(kafka.bootstrap)
    timestamp_limits("3.9", source, copy, LIMITS_3_9)
    for topic in MOVING + STAYING:
        source.create(topic, PARTITIONS)
    source.create_on("unclean", [OTHER, DOWN], {"unclean.leader.election.enable": "true", "min.insync.replicas": "1"})
    source.send("unclean-0", "abcde")
    # An application that stays on Kafka has an offset pending throughout.
    source.send_offset(transactional("stays"), "in-transaction", f"{STAYING[0]}-0", 1)
    kafka.kill(DOWN)
    # This also waits until the other brokers lead every partition.
    work(source, 0)
    many_groups(source, copy)
    unclean_election(kafka, source, copy)


def main():
    cluster.start()
    copy = Clients(cluster.kafka)
    from_2_8(copy)
    from_3_9(copy)


run_section(main)
