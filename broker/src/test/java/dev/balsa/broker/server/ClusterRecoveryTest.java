package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.RecoveryPlan;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The recovery scenario that needs gRPC request headers, which the cluster simulator does not transmit. */
@Tag("full")
class ClusterRecoveryTest extends RecoveryFixture {
    @TempDir
    private Path directory;

    @BeforeEach
    void startCluster() throws Exception {
        connect(new LocalBrokers(directory, 3, 3), 3, 2, 1);
        start(1, 2, 3);
        awaitHealthy();
        admin.createTopic(new NewTopic("triple", 1, 3, Map.of()));
        BrokerCalls.produceWithRetry(brokers, 1, "triple", 0, "kept");
        awaitHealthy();
    }

    @Test
    void recoveredCopyCannotUseTheControllerOfItsOriginal() throws Exception {
        kill(1, 2, 3);
        var syncs = new CompletableFuture<Void>();
        try (LocalBrokers copies = new LocalBrokers(directory.resolve("copies"), 3, 3);
                var copyAdmin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + copies.clientPort(1)))) {
            copy(brokers.directory(1), copies.directory(1));
            copies.start(1);
            await().until(() -> copyAdmin.maintenance().advanceRecovery(List.of(2, 3)), RecoveryPlan::complete);
            copies.stop(1);
            start(2, 3);
            awaitReady(2, 3);

            // Until the copy has elected itself, it sends its requests to the other controllers.
            try {
                copies.launch(1, copies.options(1), withDelayedJournal(syncs));
                await().until(() -> initProducerError(copies).contains("has not been verified"));
                assertEquals(
                        "127.0.0.1:" + brokers.clientPort(1),
                        Objects.requireNonNull(brokers.broker(2).image().broker(1))
                                .endpoint());
            } finally {
                syncs.complete(null);
            }
        }
    }

    private void awaitReady(Integer... ids) {
        await().until(() -> Stream.of(ids).allMatch(id -> brokers.node(id).isReady()));
    }

    private static String initProducerError(LocalBrokers cluster) {
        return assertThrows(
                        StatusRuntimeException.class,
                        () -> ProduceServiceGrpc.newBlockingStub(cluster.channel(1))
                                .withWaitForReady()
                                .withDeadlineAfter(Duration.ofSeconds(5))
                                .initProducer(InitProducerRequest.getDefaultInstance()))
                .getMessage();
    }

    private static FileIo withDelayedJournal(CompletableFuture<Void> released) {
        return new ForwardingFileIo(new NioFileIo()) {
            @Override
            protected FileHandle wrap(Path path, FileHandle file) {
                return new ForwardingFileHandle(file) {
                    @Override
                    public void force() throws IOException {
                        if (Thread.currentThread().getName().startsWith("balsa-journal")) {
                            released.join();
                        }
                        super.force();
                    }
                };
            }
        };
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
