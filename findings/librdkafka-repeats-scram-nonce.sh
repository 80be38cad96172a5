#!/usr/bin/env bash
# librdkafka 2.3.0 puts its own nonce in front of the server's nonce in the final SCRAM message, although the server's
# already starts with it (RFC 5802, section 5.1). Kafka 4.4.0 rejects that as "invalid credentials", so a correct password
# looks wrong. librdkafka fixed it in 2.6.1 (pull request 4895); the kcat of Debian 12 has librdkafka 2.0.2.
# Balsa rejects the nonce too, and names the cause (SecurityTest, docs/guides/kafka-clients.md).
#
# Output seen:
#   librdkafka 2.3.0: sent its nonce twice; rejected as invalid credentials
#   librdkafka 2.14.1: sent its nonce once; logged in
#
# Needs a JDK 17 or newer, Maven, micromamba, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19873}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait "$broker" || true; } 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

micromamba create -q -y -p "$work/old" -c conda-forge librdkafka=2.3.0 python-confluent-kafka=2.3.0 >&2
micromamba create -q -y -p "$work/new" -c conda-forge librdkafka=2.14.1 python-confluent-kafka=2.14.0 >&2
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.4.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2
run=("$java" -Xmx512m -XX:TieredStopAtLevel=1 -cp "$(cat classpath)")

cat > server.properties <<PROPERTIES
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$((port + 1))
listeners=SASL_PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))
controller.listener.names=CONTROLLER
listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-256
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="secret";
log.dirs=$work/data
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties \
  --add-scram 'SCRAM-SHA-256=[name=alice,password=secret]' > format.log 2>&1 || { cat format.log >&2; exit 1; }
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!
until grep -q 'Kafka Server started' server.log; do
  kill -0 "$broker" || { tail server.log >&2; exit 1; }
  sleep 0.5
done

cat > login.py <<'PYTHON'
import re, socket, sys, threading
from confluent_kafka import KafkaException, Producer, libversion

# A relay records the client's first connection, unchanged.
relay = socket.create_server(("127.0.0.1", 0))
sent = []

def copy(source, target, record):
    try:
        while data := source.recv(65536):
            record.append(data)
            target.sendall(data)
    except ConnectionError:
        pass

def serve():
    near, far = relay.accept()[0], socket.create_connection(("127.0.0.1", int(sys.argv[1])))
    threading.Thread(target=copy, args=(far, near, []), daemon=True).start()
    copy(near, far, sent)

threading.Thread(target=serve, daemon=True).start()
errors = []
client = Producer({
    "bootstrap.servers": "%s:%d" % relay.getsockname(), "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256",
    "sasl.username": "alice", "sasl.password": "secret", "log_level": 0, "error_cb": errors.append})
try:
    client.list_topics(timeout=10)
    outcome = "logged in"
except KafkaException:
    client.poll(0)
    outcome = "rejected as invalid credentials" if "invalid credentials" in str(errors) else errors
own, final = re.search(rb"n=alice,r=(.{32}).*c=biws,r=([^,]*),p=", b"".join(sent), re.S).groups()
times = {1: "once", 2: "twice"}[final.count(own)]
print(f"librdkafka {libversion()[0]}: sent its nonce {times}; {outcome}")
PYTHON
{
  old/bin/python login.py "$port"
  new/bin/python login.py "$port"
} | tee seen
diff - seen <<'EXPECTED'
librdkafka 2.3.0: sent its nonce twice; rejected as invalid credentials
librdkafka 2.14.1: sent its nonce once; logged in
EXPECTED
