"""The mirror copies a backlog, restarts and verifies over slow links. Needs root, for a network namespace."""

import base64
import ctypes
import random
import sys

from harness import PORT, Program, check
from lab import Clients, await_copy, await_equal, cluster, libraries, mirror, passed, run_section, start_kafka

CLONE_NEWNET = 0x40000000
PARTITIONS = 12


def configure(command):
    Program(command.split()[0], *command.split()).finish()


def narrow(direction, ports, rate="2mbit"):
    """The packets from (sport) or to (dport) these ports share one link."""
    configure("tc qdisc add dev lo root handle 1: htb")
    configure(f"tc class add dev lo parent 1: classid 1:1 htb rate {rate}")
    configure("tc qdisc add dev lo parent 1:1 pfifo limit 40")
    for port in ports:
        configure(f"tc filter add dev lo parent 1: protocol ip u32 match ip {direction} {port} 0xffff flowid 1:1")


def widen():
    configure("tc qdisc del dev lo root")


def fill(source, topic, records):
    source.create(topic, PARTITIONS)
    for partition in range(PARTITIONS):
        source.send(f"{topic}-{partition}", [base64.b64encode(random.randbytes(7_500)).decode() for _ in range(records)])


def copied(copy, topic):
    return sum(end for _, end in copy.bounds([topic]).values()) if topic in copy.topics() else 0


def main():
    configure("ip link set lo up mtu 1500 gso_max_size 1500")
    kafka = start_kafka(brokers=3)
    cluster.start("auto.create.topics.enable=false")
    source, copy = Clients(kafka.bootstrap), Clients(cluster.kafka)

    # Each broker has a fetch of 4 MiB to send, and all three would take 50 s.
    fill(source, "far", records=110)
    narrow("sport", kafka.ports.values())
    arguments = "--source", kafka.bootstrap, "--topics", "far"
    running = mirror("run", *arguments)
    await_equal("whether a tenth is copied", lambda: copied(copy, "far") >= 11 * PARTITIONS, True, running)
    running.process.kill()
    running = mirror("run", *arguments)
    await_equal("the number of copied records", lambda: copied(copy, "far"), 110 * PARTITIONS, running)
    passed("a backlog crosses a slow link from the source, also after a restart")
    mirror("promote", "--verify", *arguments).finish()
    passed("all records are compared over that link")
    running.finish(terminate=True)
    widen()

    # It takes 40 s, which is more than the default request timeout of Kafka's consumer.
    source.create("large", 1)
    source.send("large-0", [base64.b64encode(random.randbytes(675_000)).decode()])
    narrow("sport", kafka.ports.values(), "200kbit")
    mirror_of_large = mirror("run", "--source", kafka.bootstrap, "--topics", "large")
    await_equal("the number of copied records", lambda: copied(copy, "large"), 1, mirror_of_large)
    mirror_of_large.finish(terminate=True)
    mirror("promote", "--source", kafka.bootstrap, "--topics", "large").finish()
    passed("one large record is copied and compared")
    widen()

    fill(source, "near", records=90)
    narrow("dport", range(PORT, PORT + 3))
    running = mirror("run", "--source", kafka.bootstrap, "--topics", "near")
    await_equal("the number of copied records", lambda: copied(copy, "near"), 90 * PARTITIONS, running)
    check(not any("DEADLINE_EXCEEDED" in line for line in running.errors), f"requests timed out{running.tail()}")
    passed("a backlog crosses a slow link to the copy")
    widen()
    await_copy(source, copy, ["far", "large", "near"], running)


libraries("bench/kafka")
if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
    sys.exit("error: the section narrow cannot create a network namespace; run it as root")
run_section(main)
