"""Load and kills, for the sections that run three Kafka brokers."""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from lab import await_equal, cluster


@contextlib.contextmanager
def repeating(step):
    """Repeats the step on another thread during the block, and raises its failure at the end."""
    stop = threading.Event()

    def repeat():
        while not stop.wait(0.1):
            step()

    with ThreadPoolExecutor() as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
            result.result()


@contextlib.contextmanager
def killed_kafka_leader(kafka, source, topic):
    await_equal(f"whether the replicas of {topic} are in sync", lambda: source.leader(topic) is not None, True)
    kafka.kill(source.leader(topic))
    yield
    kafka.restart_killed()


@contextlib.contextmanager
def killed_balsa_leader(topic):
    cluster.kill(cluster.leaders(topic)[0])
    yield
    cluster.restart_killed()


def await_progress(source, copy, groups, *programs):
    """Waits until each group is further on the copy than it is on the source now."""
    before = {group: sum(source.offsets(group).values()) for group in groups}
    await_equal("the groups without progress", lambda: [one for one in groups if sum(copy.offsets(one).values()) <= before[one]], [], *programs)
