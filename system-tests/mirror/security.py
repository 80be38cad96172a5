"""TLS and SASL on both sides with the fewest rights, copied ACLs and quotas, and the rate limit."""

import random
import secrets
import time

from harness import PORT, check
from lab import (WORK, Clients, await_copy, await_equal, check_equal, check_fails, check_rejected, cluster, mirror, passed, run_section,
                 start_kafka)

FILES = cluster.directory / "security"
PASSWORD = secrets.token_hex(16)
SOURCE = f"127.0.0.1:{PORT + 45}"
TRUST = {"ssl.truststore.type": "PEM", "ssl.truststore.location": str(FILES / "ca.pem")}
TOPIC, GROUP, CLUSTER = ("TOPIC", "shop-*"), ("GROUP", "shop-*"), ("CLUSTER", "kafka-cluster")
# As in docs/guides/migrate-from-kafka.md.
SOURCE_RIGHTS = {TOPIC: "READ DESCRIBE_CONFIGS", GROUP: "DESCRIBE DESCRIBE_CONFIGS"}
COPY_RIGHTS = {TOPIC: "CREATE ALTER ALTER_CONFIGS WRITE DELETE READ", GROUP: "READ ALTER_CONFIGS"}


def key_store(name):
    file = WORK / f"{name}.keystore"
    file.write_text((FILES / f"{name}.key").read_text() + (FILES / f"{name}.pem").read_text())
    return {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(file)}


def login(user, password=PASSWORD):
    return {**TRUST, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.jaas.config": f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" password="{password}";'}


def properties(options):
    return [f"{name}={value}" for name, value in options.items()]


def start_secure_kafka():
    """The test itself uses the plaintext listener, as a super user."""
    cluster.balsa("certificate", "issue", "kafka", "--host", "127.0.0.1").finish()
    return start_kafka(
        f"listeners=PLAINTEXT://127.0.0.1:{PORT + 41},CONTROLLER://127.0.0.1:{PORT + 51},SASL_SSL://{SOURCE}",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL", "sasl.enabled.mechanisms=SCRAM-SHA-512",
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
        *properties(key_store("kafka")))


def secure_mirror(action, *arguments, source_options=None, password=PASSWORD):
    """The source's password comes from a config provider."""
    provider = {"config.providers": "dir", "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider"}
    (WORK / "source.password").write_text(PASSWORD)
    (WORK / "copy.password").write_text(password)
    (WORK / "source.properties").write_text("\n".join(properties(source_options or provider | login("mirror", f"${{dir:{WORK}:source.password}}"))))
    return mirror(action, "--source", SOURCE, "--source-config", WORK / "source.properties",
                  "--user", "mirror", "--password-file", WORK / "copy.password", *arguments)


def allow(clients, user, rights):
    for resource, operations in rights.items():
        clients.add_acls("ALLOW", user, *resource, operations.split())


def rejections(source, copy):
    allow(source, "mirror", SOURCE_RIGHTS)
    check_fails(secure_mirror("run"), "shop-orders", "User:mirror")
    allow(copy, "mirror", COPY_RIGHTS)
    check_fails(secure_mirror("run", source_options=login("mirror", "wrong")), "source", "authentication")
    untrusting = {name: value for name, value in login("mirror").items() if name not in TRUST}
    check_fails(secure_mirror("run", source_options=untrusting), "source", "handshake")
    check_fails(secure_mirror("run", password="wrong"), "password")
    check_fails(secure_mirror("plan", "--acls"), "authoriz")
    check_equal("the copy's topics", copy.topics(), [])
    passed("wrong passwords, an unknown CA and missing rights end the command with their cause")


def rate_limit(source, copy):
    running = secure_mirror("run", "--rate-limit", "500KiB")
    await_copy(source, copy, ["shop-orders"], running)
    await_equal("the group", lambda: copy.offsets("shop-billing"), {"shop-orders-0": 3}, running)
    check_equal("the copy's topics", copy.topics(), ["shop-orders"])
    check_equal("the ACLs without --acls", copy.acls("alice"), [])
    source.create("shop-bulk")
    await_copy(source, copy, ["shop-bulk"], running)
    records = [random.randbytes(50 << 10).hex() for _ in range(150)]
    started = time.monotonic()
    source.send("shop-bulk-0", records)
    await_equal("the bounds", lambda: copy.bounds(["shop-bulk"]), {"shop-bulk-0": [0, 150]}, running)
    seconds = time.monotonic() - started
    # A burst of up to 2,500 KiB is tolerated.
    check(seconds > 10, f"7,500 KiB took only {seconds:.1f} s at 500 KiB/s")
    check_fails(secure_mirror("promote"), "may hide topics", "may hide groups")
    secure_mirror("promote", "--topics", "shop-bulk", "--groups", "shop-.*", "--verify").finish()
    running.finish(terminate=True)
    check(not any(PASSWORD in line for line in running.lines + running.errors), "the mirror prints a password")
    passed(f"no right on either cluster resource is needed; 7,500 KiB take {seconds:.0f} s at 500 KiB/s")


def forced_promotion():
    force = ("promote", "--force", "--yes")
    check_fails(secure_mirror(*force, "--topics", "shop-bulk"), "may hide groups")
    check_fails(secure_mirror(*force, "--topics", "shop-bulk", "--groups", "shop-.*,pay-.*"), "none matches --groups pay-.*")
    check_fails(secure_mirror(*force, "--exclude-topics", "shop-orders", "--groups", "shop-.*"), "may hide mirror topics")
    secure_mirror(*force, "--topics", "shop-bulk", "--groups", "shop-.*").finish()
    passed("a forced promotion fails for topics and groups that it may not see")


def acls_and_quotas(source, copy):
    allow(source, "mirror", {CLUSTER: "DESCRIBE DESCRIBE_CONFIGS"})
    allow(copy, "mirror", {CLUSTER: "ALTER ALTER_CONFIGS"})
    check_fails(secure_mirror("plan", "--topics", "shop-.*", "--acls"), "User:alice", "shop-bulk, which is promoted")
    for clients in (source, copy):
        clients.delete("shop-bulk")
    # The mirror cannot tell whether this opens a production topic of the copy.
    allow(source, "eve", {("TOPIC", "s*"): "READ"})
    check_fails(secure_mirror("plan", "--topics", "shop-.*", "--acls"), "User:eve", "may not DESCRIBE")
    source.delete_acls("eve")
    running = secure_mirror("run", "--acls", "--quotas")
    await_equal("the ACLs", lambda: copy.acls("alice"), source.acls("alice"), running)
    source.add_acls("DENY", "alice", "TOPIC", "shop-orders", ["DELETE"])
    entities = ({"user": "alice"}, {"user": None}, {"user": "alice", "client-id": "till"})
    for rate, entity in enumerate(entities, 10 ** 7):
        source.set_quota(entity, "producer_byte_rate", rate)
    for rate, entity in enumerate(entities, 10 ** 7):
        await_equal(f"the quota of {entity}", lambda: copy.quota(entity), {"producer_byte_rate": rate}, running)
    # This fence against late producers must stay at the source.
    source.add_acls("DENY", "*", *TOPIC, ["WRITE"])
    secure_mirror("promote", "--topics", "shop-.*", "--acls", "--quotas").finish()
    check_equal("the ACLs", copy.acls("alice"), source.acls("alice"))

    copy.set_password("alice", PASSWORD)
    alice = Clients(cluster.kafka, login("alice"))
    alice.send("shop-orders-0", "f")
    check_equal("what alice reads", alice.values("shop-orders", {"group.id": "shop-billing"}), list("def"))
    check_rejected(lambda: alice.delete("shop-orders"), "TopicAuthorization")
    passed("ACLs and quotas arrive, and a user has the same rights after the promotion")


def main():
    cluster.balsa("up", "--secure", "--port", PORT).finish()
    source = Clients(start_secure_kafka().bootstrap)
    copy = Clients(cluster.kafka, {"security.protocol": "SSL", **TRUST, **key_store("admin")})
    for clients in (source, copy):
        clients.set_password("mirror", PASSWORD)
    for topic in ("shop-orders", "payroll"):
        source.create(topic)
        source.send(f"{topic}-0", "abcde")
    source.delete_records("shop-orders-0", 1)
    source.set_offset("shop-billing", "shop-orders-0", 3, "", None)
    allow(source, "alice", {TOPIC: "ALL", ("GROUP", "shop-billing"): "READ", ("TRANSACTIONAL_ID", "till-*"): "WRITE"})
    rejections(source, copy)
    rate_limit(source, copy)
    forced_promotion()
    acls_and_quotas(source, copy)


run_section(main)
