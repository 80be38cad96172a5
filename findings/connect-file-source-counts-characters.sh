#!/usr/bin/env bash
# The FileStreamSource connector of Kafka 4.3.1 reads UTF-8. It counts its saved position in characters, but skips that many
# bytes when it resumes. After a clean restart it therefore emits the end of the text again, as a line that the file never
# had: one byte for every continuation byte before the position. examples/kafka-connect/run refuses to resume in that case.
#
# Output seen, for the line "Grüße aus Köln" (14 characters, 17 bytes, and a newline) and then the line "next":
#   before the restart: [Grüße aus Köln], position 15 of 18 bytes
#   after the restart: [ln, next]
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
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-api</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-file</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2

cat > Resume.java <<'JAVA'
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.connect.file.FileStreamSourceTask;
import org.apache.kafka.connect.source.*;
import org.apache.kafka.connect.storage.OffsetStorageReader;

public class Resume {
    /** Returns an instance of the interface whose methods all return this value. */
    static <T> T returning(Class<T> type, Object value) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> value));
    }

    /** Runs a task as a worker does, from a saved offset or from null. */
    static List<SourceRecord> run(Path file, Map<String, ?> offset) throws InterruptedException {
        var task = new FileStreamSourceTask();
        task.initialize(returning(SourceTaskContext.class, returning(OffsetStorageReader.class, offset)));
        task.start(Map.of("file", file.toString(), "topic", "lines"));
        List<SourceRecord> records = task.poll();
        task.stop();
        return records;
    }

    public static void main(String[] args) throws Exception {
        var out = new PrintStream(System.out, true, "UTF-8");
        Path file = Files.writeString(Path.of("input.txt"), "Gr\u00fc\u00dfe aus K\u00f6ln\n");
        List<SourceRecord> before = run(file, null);
        Map<String, ?> saved = before.get(0).sourceOffset();
        out.println("before the restart: " + before.stream().map(SourceRecord::value).toList()
                + ", position " + saved.get("position") + " of " + Files.size(file) + " bytes");
        Files.writeString(file, "next\n", StandardOpenOption.APPEND);
        out.println("after the restart: " + run(file, saved).stream().map(SourceRecord::value).toList());
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat classpath)" Resume.java | tee seen
diff - seen <<'EXPECTED'
before the restart: [Grüße aus Köln], position 15 of 18 bytes
after the restart: [ln, next]
EXPECTED
