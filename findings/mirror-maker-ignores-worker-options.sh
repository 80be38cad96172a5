#!/usr/bin/env bash
# MirrorMaker 2 of Kafka 4.3.1 passes some top-level options of its properties file to the Connect worker, such as
# offset.storage.partitions, and drops others, such as offset.flush.interval.ms and plugin.discovery. Those take effect only
# with the target cluster's name as a prefix, as in system-tests/kafka-ecosystem/mirror-maker.properties.
#
# Output seen:
#   offset.storage.partitions: 1 at the top level, 1 with the prefix
#   offset.flush.interval.ms: null at the top level, 5000 with the prefix
#   plugin.discovery: null at the top level, service_load with the prefix
#
# Needs a JDK 17 or newer and Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2

cat > Options.java <<'JAVA'
import java.util.Map;
import org.apache.kafka.connect.mirror.*;

public class Options {
    static String seenByWorker(String prefix, String name, String value) {
        var file = Map.of("clusters", "a,b", "a.bootstrap.servers", "a:9092", "b.bootstrap.servers", "b:9092", prefix + name, value);
        return new MirrorMakerConfig(file).workerConfig(new SourceAndTarget("a", "b")).get(name);
    }

    static void show(String name, String value) {
        System.out.println(name + ": " + seenByWorker("", name, value) + " at the top level, "
                + seenByWorker("b.", name, value) + " with the prefix");
    }

    public static void main(String[] args) {
        show("offset.storage.partitions", "1");
        show("offset.flush.interval.ms", "5000");
        show("plugin.discovery", "service_load");
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat classpath)" Options.java | tee seen
diff - seen <<'EXPECTED'
offset.storage.partitions: 1 at the top level, 1 with the prefix
offset.flush.interval.ms: null at the top level, 5000 with the prefix
plugin.discovery: null at the top level, service_load with the prefix
EXPECTED
