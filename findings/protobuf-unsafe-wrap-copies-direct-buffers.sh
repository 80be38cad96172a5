#!/usr/bin/env bash
# In protobuf-java 4.36.2, UnsafeByteOperations.unsafeWrap(ByteBuffer) copies a direct or read-only buffer into a new array.
# Version 3.25.5 shares the memory of every buffer. A gRPC server that reads files into direct buffers in order to save a copy
# therefore allocates every byte that it sends. Balsa serializes fetched batches itself instead (SplicedMessage).
#
# Output seen:
#   3.25.5: heap shared, read-only shared, direct shared
#   4.36.2: heap shared, read-only copied, direct copied
#
# Needs Maven and a JDK 17 or newer.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > Wrap.java <<'JAVA'
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

class Wrap {
    static String probe(ByteBuffer buffer, boolean readOnly) {
        var wrapped = UnsafeByteOperations.unsafeWrap(readOnly ? buffer.asReadOnlyBuffer() : buffer);
        buffer.put(0, (byte) 1);
        return wrapped.byteAt(0) == 1 ? "shared" : "copied";
    }

    public static void main(String[] args) {
        System.out.printf("%s: heap %s, read-only %s, direct %s%n", args[0], probe(ByteBuffer.allocate(4096), false),
                probe(ByteBuffer.allocate(4096), true), probe(ByteBuffer.allocateDirect(4096), false));
    }
}
JAVA
for version in 3.25.5 4.36.2; do
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy -DoutputDirectory=. \
    -Dartifact=com.google.protobuf:protobuf-java:$version >&2
  java -cp protobuf-java-$version.jar Wrap.java $version
done | tee seen
diff - seen <<'EXPECTED'
3.25.5: heap shared, read-only shared, direct shared
4.36.2: heap shared, read-only copied, direct copied
EXPECTED
