package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Empty;
import io.grpc.ClientCall;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class MonitoredCallTest {
    @Test
    void connectionThatIsAbortedWhileItsFirstCallIsSentFailsThatCall() throws Exception {
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        BlockingQueue<Runnable> resolutions = new LinkedBlockingQueue<>();
        CompletableFuture<Status> closed = new CompletableFuture<>();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            Connection connection = new Connection(
                    "127.0.0.1:" + silent.getLocalPort(),
                    /* mayBeProxy= */ false,
                    endpoint -> ManagedChannelBuilder.forTarget(endpoint)
                            .usePlaintext()
                            .disableRetry()
                            .executor(tasks::add)
                            .offloadExecutor(resolutions::add)
                            .build(),
                    ClientClock.SYSTEM,
                    new Ticker(task -> {}, nowMs -> {}, () -> false),
                    sinceMs -> {});
            ClientCall<Empty, Empty> call = connection.newCall(Connection.PROBE, Empty.getDefaultInstance(), 3_600_000);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            closed.complete(status);
                        }
                    },
                    new Metadata());
            // Resolving the name queues the call's own next step.
            resolutions.take().run();
            connection.abort("the connection is silent");
            while (!closed.isDone()) {
                tasks.take().run();
            }

            call.sendMessage(Empty.getDefaultInstance());
            call.halfClose();
        }

        assertEquals(Status.Code.UNAVAILABLE, closed.join().getCode());
    }
}
