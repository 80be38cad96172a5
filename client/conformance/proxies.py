"""Every client keeps working through the proxies of the gRPC guide while a broker is frozen."""

import contextlib
import re
import socket
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import grpc
from harness import HERE, equal, record, until
from suite import Context

GUIDE = HERE.parents[1] / "docs/guides/grpc.md"
PARTITIONS = range(3)
ROUNDS = 12
# The brokers replace a frozen leader within two election timeouts.
FAILOVER_SECONDS = 10
# For one operation. A call that waited for its request timeout would take at least 10 s.
SECONDS_WITH_CHECKS = 8
# Without health checks, any number of attempts in a row can reach the frozen broker, so the limit is for a whole round
# on average. A round has about ten calls, of which a third would wait for their request timeout.
ROUND_SECONDS_WITHOUT_CHECKS = 25


def test_nginx(cluster, drivers):
    run(cluster, drivers, partial(nginx, printed("nginx")), has_checks=True)


def test_nginx_without_health_checks(cluster, drivers):
    config = replace(r"fail_timeout=\w+", "max_fails=0", printed("nginx"))
    config = replace(r"location = [^}]*}", "", config)
    run(cluster, drivers, partial(nginx, config), has_checks=False)


def test_haproxy(cluster, drivers):
    run(cluster, drivers, partial(haproxy, printed("haproxy")), has_checks=True)


def test_haproxy_without_health_checks(cluster, drivers):
    run(cluster, drivers, partial(haproxy, replace(r"default-server .*", "", printed("haproxy"))), has_checks=False)


def printed(language):
    (config,) = re.findall(rf"^```{language}\n(.*?)^```$", GUIDE.read_text(), re.DOTALL | re.MULTILINE)
    return config


def replace(pattern, replacement, config):
    result, count = re.subn(pattern, replacement, config)
    assert count, f"the configuration in {GUIDE.name} no longer has {pattern}"
    return result


def localize(config, cluster):
    config = replace(r"broker(\d):9092", lambda match: cluster.addresses[int(match[1]) - 1], config)
    return replace(r"(listen |bind ):?9092", rf"\g<1>{address_of(cluster)}", config)


def address_of(cluster):
    return f"127.0.0.1:{cluster.port - 1}"


def nginx(config, cluster, work):
    paths = "".join(f"{kind}_temp_path {work}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    main = f"daemon off; master_process off; pid {work}/pid; events {{ worker_connections 4096; }}"
    (work / "config").write_text(f"{main} http {{ access_log off; {paths}\n{localize(config, cluster)} }}")
    return ["nginx", "-p", work, "-e", work / "errors", "-c", work / "config"]


def haproxy(config, cluster, work):
    for broker in 1, 2, 3:
        config = replace(f"(broker{broker}:9092 port) 9292", rf"\1 {cluster.http_port(broker)}", config)
    (work / "config").write_text(localize(config, cluster))
    return ["haproxy", "-db", "-q", "-f", work / "config"]


class Application:
    """One client of each kind."""

    def __init__(self, t):
        options = {"bootstrap": address_of(t.cluster), "single_address": True}
        self.language, self.topic = t.driver.language, t.topic(len(PARTITIONS))
        self.spare_topics = [f"{t.name}-{number}" for number in range(ROUNDS)]
        for topic in self.spare_topics:
            t.admin.create_topic(topic=topic, partitions=1)
        self.admin = t.create("admin", **options)
        self.producer = t.create("producer", **options)
        self.member = t.member(**options)
        self.queue = t.create("queue", group=f"{t.name}-queue", topic=self.topic, **options)
        self.written = 0

    def step(self):
        """Returns the seconds that each operation took."""
        operations = self.produce, self.consume, self.member.commit, self.receive, self.describe
        return dict(zip(("produce", "consume", "commit", "receive", "describe"), map(timed, operations)))

    def produce(self):
        written = self.producer.write([record(self.topic, str(self.written), partition=each) for each in PARTITIONS])
        equal(written, [(partition, self.written) for partition in PARTITIONS])
        self.written += 1

    def consume(self):
        self.member.read(self.written * len(PARTITIONS) - len(self.member.records))
        for partition in PARTITIONS:
            equal(self.member.values(partition), [str(number) for number in range(self.written)])

    def receive(self):
        deliveries = []
        until(lambda: deliveries.extend(self.queue.receive(max_records=1, wait_ms=500)) or deliveries, "a delivery")
        equal(self.queue.acknowledge(acknowledgements=[[deliveries[0]["receipt"], "accept"]]), [None])

    def describe(self):
        equal(self.admin.describe_topic(topic=self.topic), {"partitions": len(PARTITIONS)})

    def change(self):
        self.admin.delete_topic(topic=self.spare_topics.pop())


def timed(operation):
    start = time.monotonic()
    operation()
    return time.monotonic() - start


def exercise(application, has_checks):
    deadline, slowest = time.monotonic() + ROUNDS * ROUND_SECONDS_WITHOUT_CHECKS, {}
    for _ in range(ROUNDS):
        # A change is unsafe to repeat, so only the proxy can keep it from the frozen broker.
        seconds = ({"change": timed(application.change)} if has_checks else {}) | application.step()
        slowest = {name: max(took, slowest.get(name, 0)) for name, took in seconds.items()}
        is_in_time = max(seconds.values()) < SECONDS_WITH_CHECKS if has_checks else time.monotonic() < deadline
        assert is_in_time, f"{application.language} is too slow; slowest, in seconds: {slowest}"
    report(application, "slowest afterwards", slowest)


def report(application, title, seconds):
    times = ", ".join(f"{name} {took:.1f} s" for name, took in seconds.items())
    print(f"       {application.language:10} {title}: {times}", flush=True)


def count_failed_calls(address):
    """Counts how many of nine calls, each on a new connection, get no response although health checks precede them."""
    count = 0
    for _ in range(9):
        with grpc.insecure_channel(address, [("grpc.use_local_subchannel_pool", 1)]) as channel:
            check = channel.unary_unary("/grpc.health.v1.Health/Check")
            for probe in [check.future(b"", timeout=2) for _ in range(8)]:
                probe.code()
            call = channel.unary_unary("/balsa.v1.MetadataService/GetMetadata").future(b"", timeout=2)
            count += call.code() is not grpc.StatusCode.OK
    return count


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def run(cluster, drivers, command, has_checks):
    with contextlib.ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        proxy = stack.enter_context(subprocess.Popen(command(cluster, work)))
        stack.callback(proxy.kill)
        until(lambda: proxy.poll() is not None or is_listening(cluster.port - 1), "the proxy listens")
        assert proxy.poll() is None, "the proxy rejected its configuration"
        contexts = [stack.enter_context(Context(cluster, driver, None)) for driver in drivers]
        pool = stack.enter_context(ThreadPoolExecutor(len(drivers)))
        applications = list(pool.map(Application, contexts))
        list(pool.map(Application.step, applications))
        with cluster.frozen(3):
            settled_at = time.monotonic() + FAILOVER_SECONDS
            # These calls are in flight during the failover, which the brokers' election timeout decides.
            for application, seconds in zip(applications, pool.map(Application.step, applications)):
                report(application, "during the failover", seconds)
            time.sleep(max(0, settled_at - time.monotonic()))
            list(pool.map(partial(exercise, has_checks=has_checks), applications))
            # nginx tries a failed broker with one call from time to time.
            assert not has_checks or count_failed_calls(address_of(cluster)) <= 1, "the proxy uses the frozen broker"
