#!/usr/bin/env bash
# In grpc-java 1.86.0, ManagedChannel.shutdownNow() normally ends a call through its listener, and later calls of sendMessage do nothing.
# But it cancels a call that began before the channel had resolved its name as if the application had. If the name has been resolved meanwhile,
# sendMessage then throws IllegalStateException in the application's thread. Balsa's client ignores that exception (MonitoredCall).
#
# Output seen:
#   first call of the channel: call was cancelled
#   later call: sent
#
# Needs Maven and a JDK 17 or newer.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project><modelVersion>4.0.0</modelVersion><groupId>probe</groupId><artifactId>probe</artifactId><version>1</version>
<dependencies><dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>1.86.0</version></dependency></dependencies></project>
POM
cat > Shutdown.java <<'JAVA'
import io.grpc.*;
import java.io.*;
import java.net.*;
import java.util.concurrent.*;

class Shutdown implements MethodDescriptor.Marshaller<byte[]> {
    public InputStream stream(byte[] bytes) { return new ByteArrayInputStream(bytes); }
    public byte[] parse(InputStream in) { return new byte[0]; }

    static String probe(boolean isFirst) throws Exception {
        var method = MethodDescriptor.newBuilder(new Shutdown(), new Shutdown())
                .setType(MethodDescriptor.MethodType.UNARY).setFullMethodName("probe/Call").build();
        var tasks = new LinkedBlockingQueue<Runnable>();
        try (var server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            // The executor holds its tasks, as a busy one would.
            var channel = ManagedChannelBuilder.forAddress("127.0.0.1", server.getLocalPort()).usePlaintext().executor(tasks::add)
                    .offloadExecutor(CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)).build();
            if (!isFirst) {
                channel.getState(true);
                server.accept();
            }
            var call = channel.newCall(method, CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            Thread.sleep(2000);
            channel.shutdownNow();
            for (Runnable task; (task = tasks.poll(500, TimeUnit.MILLISECONDS)) != null; ) task.run();
            call.sendMessage(new byte[1]);
            return "sent";
        } catch (IllegalStateException e) {
            return e.getMessage();
        }
    }

    public static void main(String[] args) throws Exception {
        System.out.println("first call of the channel: " + probe(true));
        System.out.println("later call: " + probe(false));
    }
}
JAVA
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath -Dmdep.outputFile=classpath >&2
java -cp "$(<classpath)" Shutdown.java | tee seen
diff - seen <<'EXPECTED'
first call of the channel: call was cancelled
later call: sent
EXPECTED
