"""Authentication and authorization in every client. These tests run only with --secure."""

import contextlib
import re
import socket
import subprocess
import threading
from dataclasses import asdict
from pathlib import Path

from balsa import Acl, Admin
from harness import TEST_TIMEOUT, ClientError, equal, record, until
from suite import fails_with, only_in

PASSWORD = "correct: hørse"
# An empty HTTP/2 SETTINGS frame, with which a plaintext broker greets a client.
SETTINGS = bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def administrator(t):
    return t.enter_context(Admin(**t.cluster.python_options()))


def grant(t, *acls):
    """Takes pairs of an operation and a resource type. The test's name serves as user and resource name."""
    created = [Acl(f"User:{t.name}", operation, resource_type, t.name) for operation, resource_type in acls]
    administrator(t).create_acls(created)
    return created


def failure(action):
    """Repeats an action until it fails. A client that retried the error itself would report TIMEOUT, or nothing."""
    errors = []

    def attempt():
        try:
            action()
        except ClientError as error:
            errors.append(error)
        return errors

    until(attempt, "the client reports an error")
    return errors[0]


def write_failure(producer, topic, on_stream=False):
    """A stream that the broker ends does not tell the client whether its last write took effect."""
    producer.send(records=[record(topic, "rejected")])
    (result,) = producer.flush()
    assert result["error"]["definitely_not_written"] or on_stream, result
    return ClientError("send", result["error"])


def rejects(t, reason, cause, **options):
    """Checks the error of each kind of client, and that it has a word for the cause."""
    errors = [
        failure(t.create("admin", **options).list_topics),
        write_failure(t.create("producer", **options), t.name),
        failure(lambda: t.member(**options).read(1)),
    ]
    for error in errors:
        assert error.reason == reason and cause in error.message.lower(), f"expected {reason} ({cause}): {error}"


def test_each_credential_identifies_its_principal(t):
    identities = t.cluster.identities
    t.topic()
    administrator(t).set_user(t.name, PASSWORD)
    grant(t, ("WRITE", "TOPIC"), ("READ", "TOPIC"), ("READ", "GROUP"))
    credentials = [identities.certificate(t.name), identities.password(t.name, PASSWORD), identities.token(t.name)]
    for offset, security in enumerate(credentials):
        equal(t.create("admin", security=security).list_topics(), [t.name])
        t.create("producer", security=security).write([record(t.name, str(offset))])
        consumer = t.member(security=security)
        equal(consumer.read(1), [str(offset)])
        consumer.commit()
        consumer.close()


def test_password_without_tls_on_a_named_listener(t):
    t.topic()
    administrator(t).set_user(t.name, PASSWORD)
    grant(t, ("WRITE", "TOPIC"), ("READ", "TOPIC"), ("READ", "GROUP"))
    log = (t.cluster.state / "cluster/broker-1/server.log").read_text()
    bootstrap = re.findall(r"serves clients at .*SASL_PLAINTEXT://([\d.:]+)", log)[-1]
    login = {"user": t.name, "password": PASSWORD, "tls": False}
    t.create("producer", bootstrap=bootstrap, security=login).write([record(t.name, "plain")])
    equal(t.member(bootstrap=bootstrap, security=login).read(1), ["plain"])
    wrong = t.create("admin", bootstrap=bootstrap, security=login | {"password": "wrong"})
    equal(failure(wrong.list_topics).reason, "CREDENTIALS_INVALID")


def test_kafka_client_shares_topics_and_acls(t):
    t.topic()
    administrator(t).set_user(t.name, "secret")
    options = ["security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", f"sasl.username={t.name}", "sasl.password=secret"]
    options.append(f"ssl.ca.location={t.cluster.security['ca_file']}")

    def kcat(*arguments, data=""):
        command = ["kcat", "-b", f"127.0.0.1:{t.cluster.port + 300}", "-t", t.name, *(f"-X{each}" for each in options)]
        return subprocess.run([*command, *arguments], input=data, capture_output=True, text=True, timeout=TEST_TIMEOUT)

    grant(t, ("READ", "TOPIC"))
    denied = kcat("-P", data="rejected")
    assert "Topic authorization failed" in denied.stderr, denied
    grant(t, ("WRITE", "TOPIC"))
    accepted = kcat("-P", data="from kcat")
    assert accepted.returncode == 0, accepted
    t.create("producer").write([record(t.name, "from gRPC")])
    equal(t.reader().read(2), ["from kcat", "from gRPC"])
    equal(kcat("-C", "-c", "2").stdout.splitlines(), ["from kcat", "from gRPC"])


def test_transaction_needs_its_acls(t):
    t.topic()
    options = {"security": t.cluster.identities.token(t.name), "transactional_id": t.name}
    grant(t, ("WRITE", "TOPIC"))
    with fails_with("TRANSACTIONAL_ID_AUTHORIZATION_FAILED"):
        t.create("producer", **options).init_transactions()
    grant(t, ("WRITE", "TRANSACTIONAL_ID"))
    producer = t.create("producer", **options)
    producer.init_transactions()
    producer.begin_transaction()
    producer.write([record(t.name, "committed")])
    producer.commit_transaction()
    equal(t.reader(isolation_level="read_committed").read(1), ["committed"])


def test_tls_mismatches_are_named(t):
    identities = t.cluster.identities
    rejects(t, "TLS_REQUIRED", "tls", security=None)
    rejects(t, "TLS_HANDSHAKE_FAILED", "certificate", security=identities.other_authority())
    rejects(t, "TLS_HANDSHAKE_FAILED", "not use tls", bootstrap=t.enter_context(plaintext_port()))
    # The brokers' certificate does not name this loopback address.
    forward, _ = t.port_forward("127.0.0.2")
    rejects(t, "TLS_HANDSHAKE_FAILED", "127.0.0.2", bootstrap=forward.address)


def test_rejected_credentials_are_named(t):
    identities = t.cluster.identities
    expired = identities.certificate(t.name, days=0)
    administrator(t).set_user(t.name, PASSWORD)
    rejects(t, "CREDENTIALS_MISSING", "credentials", security=identities.anonymous)
    rejects(t, "CREDENTIALS_INVALID", "password", security=identities.password(t.name, "wrong"))
    rejects(t, "CREDENTIALS_EXPIRED", "token", security=identities.token(t.name, seconds=-3600))
    error = failure(t.create("admin", security=identities.token(t.name, audience="other")).list_topics)
    equal(error.reason, "CREDENTIALS_INVALID")
    equal(failure(lambda: t.create("admin", security=expired).list_topics()).reason, "CREDENTIALS_EXPIRED")


def test_missing_acls_are_named(t):
    t.topic()
    options = {"security": t.cluster.identities.token(t.name)}
    with fails_with("TOPIC_AUTHORIZATION_FAILED"):
        t.create("admin", **options).delete_topic(topic=t.name)
    equal(write_failure(t.create("producer", **options), t.name).reason, "TOPIC_AUTHORIZATION_FAILED")
    equal(failure(lambda: t.reader(**options).read(1)).reason, "TOPIC_AUTHORIZATION_FAILED")
    group = grant(t, ("READ", "GROUP"))
    equal(failure(lambda: t.member(**options).read(1)).reason, "TOPIC_AUTHORIZATION_FAILED")
    administrator(t).delete_acls(group)
    grant(t, ("READ", "TOPIC"))
    equal(failure(lambda: t.member(**options).read(1)).reason, "GROUP_AUTHORIZATION_FAILED")
    error = write_failure(t.create("producer", **options), t.name, on_stream=True)
    equal((error.reason, t.end_offset()), ("TOPIC_AUTHORIZATION_FAILED", 0))


def running_clients(t):
    """Returns a producer and two consumers of a user, which have all handled a record, and that user's ACLs."""
    t.topic()
    administrator(t).set_user(t.name, PASSWORD)
    acls = grant(t, ("WRITE", "TOPIC"), ("READ", "TOPIC"), ("READ", "GROUP"))
    options = {"security": t.cluster.identities.password(t.name, PASSWORD)}
    producer, consumers = t.create("producer", **options), [t.reader(**options), t.member(**options)]
    producer.write([record(t.name, "allowed")])
    for consumer in consumers:
        equal(consumer.read(1), ["allowed"])
    return producer, consumers, acls


def test_revoked_acl_stops_running_clients(t):
    producer, consumers, acls = running_clients(t)
    administrator(t).delete_acls(acls[:2])
    t.fill(["secret"])
    equal(write_failure(producer, t.name, on_stream=True).reason, "TOPIC_AUTHORIZATION_FAILED")
    for consumer in consumers:
        equal(failure(consumer.step).reason, "TOPIC_AUTHORIZATION_FAILED")
        equal(consumer.values(0), ["allowed"])

    administrator(t).create_acls(acls)
    until(lambda: succeeds(lambda: producer.write([record(t.name, "again")])), "the producer recovers")
    until(lambda: succeeds(consumers[0].step) and len(consumers[0].records) == 3, "the consumer recovers")
    equal(consumers[0].values(0), ["allowed", "secret", "again"])


def test_deleted_user_stops_running_clients(t):
    producer, consumers, _ = running_clients(t)
    administrator(t).delete_user(t.name)
    t.fill(["secret"])
    errors = [write_failure(producer, t.name, on_stream=True)] + [failure(consumer.step) for consumer in consumers]
    reasons = {error.reason for error in errors}
    equal(t.end_offset(), 2)
    assert reasons <= {"CREDENTIALS_INVALID", "TOO_MANY_FAILED_LOGINS"}, reasons
    equal([consumer.values(0) for consumer in consumers], [["allowed"]] * 2)


@only_in("python", "asyncio", "typescript")
def test_renewed_files_take_effect(t):
    identities = t.cluster.identities
    t.topic()
    grant(t, ("DESCRIBE", "TOPIC"))
    admins = []
    for issue in (identities.token, identities.certificate):
        current, renewed = issue(t.name + "-old"), issue(t.name)
        admins.append(t.create("admin", security=current))
        equal(admins[-1].list_topics(), [])
        for field in current.keys() - {"ca_file"}:
            Path(renewed[field]).replace(current[field])
    until(lambda: all(admin.list_topics() == [t.name] for admin in admins), "the clients use the renewed files")


@only_in("python", "asyncio", "typescript")
def test_admin_manages_access(t):
    principal = f"User:{t.name}"
    equal(t.admin.principal(), "User:admin")
    t.admin.set_user(user=t.name, password=PASSWORD)
    assert t.name in t.admin.list_users()
    equal(t.create("admin", security=t.cluster.identities.password(t.name, PASSWORD)).principal(), principal)
    t.admin.delete_user(user=t.name)
    with fails_with("UNKNOWN_USER"):
        t.admin.delete_user(user=t.name)

    cluster = asdict(Acl(principal, "DESCRIBE_CONFIGS", "CLUSTER"))
    topics = asdict(Acl(principal, "READ", "TOPIC", t.name, "PREFIXED", "DENY", "192.0.2.1"))
    t.admin.create_acls(acls=[cluster, topics])
    equal(t.admin.list_acls(principal=principal), [cluster, topics])
    t.admin.delete_acls(acls=[cluster, topics | {"permission": "ALLOW"}])
    equal(t.admin.list_acls(principal=principal), [topics])

    t.admin.set_quota(principal=principal, produce=2048)
    t.admin.set_quota(principal=principal, fetch=4096)
    equal(t.admin.list_quotas()[principal], [2048, 4096])
    t.admin.set_quota(principal=principal, produce=0)
    equal(t.admin.list_quotas()[principal], [None, 4096])


def succeeds(action):
    """Returns False if an authorization error, which a client may still hold from before a grant, fails the action."""
    try:
        action()
    except (ClientError, AssertionError) as error:
        if "AUTHORIZATION_FAILED" not in str(error):
            raise
        return False
    return True


@contextlib.contextmanager
def plaintext_port():
    def greet(connection):
        with connection, contextlib.suppress(OSError):
            connection.sendall(SETTINGS)
            while connection.recv(1 << 16):
                pass

    def accept():
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=greet, args=[listener.accept()[0]], daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            listener.shutdown(socket.SHUT_RDWR)
