#!/usr/bin/env bash
# kafka-clients 4.4.0 reads concatenated gzip members, snappy streams and zstd frames to the end, but silently stops after
# the first of two concatenated LZ4 frames. It also refuses a frame with linked blocks, which is what liblz4 writes by
# default. Balsa reads both (PayloadVariantsTest, docs/reference/record-batch.md).
#
# Output seen:
#   gzip: onetwo
#   snappy: onetwo
#   zstd: onetwo
#   lz4: one
#   lz4 linked: Dependent block stream is unsupported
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
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.4.0</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2

cat > Frames.java <<'JAVA'
import java.io.*;
import java.nio.ByteBuffer;
import net.jpountz.xxhash.XXHashFactory;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.utils.internals.*;

public class Frames {
    static byte[] write(String codec, String... texts) throws IOException {
        var all = new ByteArrayOutputStream();
        for (String text : texts) {
            var frame = new ByteBufferOutputStream(1024);
            try (var out = Compression.of(codec).build().wrapForOutput(frame, (byte) 2)) {
                out.write(text.getBytes());
            }
            all.write(frame.buffer().array(), 0, frame.position());
        }
        return all.toByteArray();
    }

    static String read(String codec, byte[] bytes) throws IOException {
        try (var in = Compression.of(codec).build().wrapForInput(ByteBuffer.wrap(bytes), (byte) 2, BufferSupplier.NO_CACHING)) {
            return new String(in.readAllBytes());
        } catch (org.apache.kafka.common.KafkaException e) {
            return e.getCause().getMessage();
        }
    }

    public static void main(String[] args) throws IOException {
        for (String codec : new String[] {"gzip", "snappy", "zstd", "lz4"}) {
            System.out.println(codec + ": " + read(codec, write(codec, "one", "two")));
        }
        // Clearing the independence flag, and renewing the header checksum, leaves a valid frame.
        byte[] linked = write("lz4", "one");
        linked[4] &= ~0x20;
        linked[6] = (byte) (XXHashFactory.safeInstance().hash32().hash(linked, 4, 2, 0) >> 8);
        System.out.println("lz4 linked: " + read("lz4", linked));
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat classpath)" Frames.java | tee seen
diff - seen <<'EXPECTED'
gzip: onetwo
snappy: onetwo
zstd: onetwo
lz4: one
lz4 linked: Dependent block stream is unsupported
EXPECTED
