package dev.balsa.client.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Cases beyond the conformance suite. The broker "frozen" responds to Receive, but never to Acknowledge. */
@Timeout(60)
class QueueWorkerTest {
    private final String prefix = InProcessServerBuilder.generateName();
    private final List<AcknowledgeType> acknowledged = new CopyOnWriteArrayList<>();
    private final CountDownLatch started = new CountDownLatch(1);
    private final AtomicInteger receivesToThrottle = new AtomicInteger();
    private final List<Server> servers;
    private final QueueConsumer queue = new QueueConsumer(
            Map.of("bootstrap.servers", "frozen:1,healthy:1", "group.id", "workers", "request.timeout.ms", 200),
            "jobs",
            endpoint -> InProcessChannelBuilder.forName(prefix + endpoint)
                    .directExecutor()
                    .intercept(new OnlyFrozenCallsExpire(endpoint))
                    .build());

    QueueWorkerTest() throws IOException {
        servers = List.of(serve("frozen:1"), serve("healthy:1"));
    }

    @AfterEach
    void close() {
        queue.close();
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void acknowledgementGetsPastAFrozenBroker() {
        queue.acknowledge(Acknowledgement.accept("r"));
        assertEquals(List.of(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT), acknowledged);
    }

    @Test
    void overdueCallIsAbandonedOnceAnotherBrokerKnowsANewLeader() {
        try (var patient = new QueueConsumer(
                Map.of("bootstrap.servers", "frozen:1,healthy:1", "group.id", "workers", "request.timeout.ms", 600_000),
                "jobs",
                endpoint -> InProcessChannelBuilder.forName(prefix + endpoint)
                        .directExecutor()
                        .build())) {
            // With the long lock of this record, the call would outlast the test.
            patient.receive(1, Duration.ZERO);
            patient.acknowledge(Acknowledgement.accept("r"));
        }
        assertEquals(List.of(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT), acknowledged);
    }

    @Test
    void throttledReceiveIsRepeated() {
        receivesToThrottle.set(2);
        assertEquals(1, queue.receive(1, Duration.ZERO).size());
    }

    @Test
    void closeWaitsForOutcomesToGetPastAFrozenBroker() throws InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        try (QueueWorker worker = queue.work(1, delivery -> {
            started.countDown();
            stopped.await();
        })) {
            started.await();
            worker.stop();
            stopped.countDown();
        }
        assertEquals(List.of(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT), acknowledged);
    }

    @Test
    void closeInterruptsHandlersAfterItsTimeout() throws InterruptedException {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        QueueWorker worker = queue.work(1, delivery -> {
            thread.complete(Thread.currentThread());
            new CountDownLatch(1).await();
        });
        Thread handler = thread.join();
        assertThrows(ClientTimeoutException.class, () -> worker.close(Duration.ZERO));
        handler.join();
    }

    @Test
    void errorOfTheVirtualMachineStopsTheWorker() {
        try (QueueWorker worker = queue.work(1, delivery -> {
            throw new OutOfMemoryError("simulated");
        })) {
            assertInstanceOf(
                    OutOfMemoryError.class,
                    assertThrows(BalsaException.class, worker::await).getCause());
        }
        assertEquals(List.of(AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE), acknowledged);
    }

    @Test
    void handlerCanStopTheWorkerWithoutUsingUpADelivery() {
        try (QueueWorker worker = queue.work(1, delivery -> {
            throw new StopWorkerException();
        })) {
            worker.await();
        }
        assertEquals(List.of(AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN), acknowledged);
    }

    @Test
    void reasonEndsWithAWholeCharacter() {
        String reason = "x" + "😀".repeat(300);
        assertEquals(
                "x" + "😀".repeat(255),
                Acknowledgement.reject("r", reason).message().getReason());
    }

    /** Removes the short deadline from the calls that get a response, so that a slow machine cannot miss it. */
    private record OnlyFrozenCallsExpire(String endpoint) implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            boolean isFrozen = endpoint.startsWith("frozen") && method.equals(QueueServiceGrpc.getAcknowledgeMethod());
            return next.newCall(method, isFrozen ? options : options.withDeadline(null));
        }
    }

    private Server serve(String endpoint) throws IOException {
        var service = new QueueServiceGrpc.QueueServiceImplBase() {
            @Override
            public void receive(ReceiveRequest request, StreamObserver<ReceiveResponse> observer) {
                if (receivesToThrottle.getAndDecrement() > 0) {
                    Metadata trailers = new Metadata();
                    trailers.put(Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER), "THROTTLED");
                    observer.onError(Status.RESOURCE_EXHAUSTED.asException(trailers));
                    return;
                }
                ReceiveResponse.Builder response = ReceiveResponse.newBuilder().setLockMs(600_000);
                response.addDeliveriesBuilder().setReceipt("r").setDeliveryCount(1);
                observer.onNext(response.build());
                observer.onCompleted();
            }

            @Override
            public void acknowledge(AcknowledgeRequest request, StreamObserver<AcknowledgeResponse> observer) {
                if (endpoint.startsWith("healthy")) {
                    acknowledged.add(request.getAcknowledgements(0).getType());
                    observer.onNext(AcknowledgeResponse.newBuilder()
                            .addResults(AcknowledgeResult.getDefaultInstance())
                            .build());
                    observer.onCompleted();
                }
            }
        };
        var metadata = new MetadataServiceGrpc.MetadataServiceImplBase() {
            @Override
            public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> observer) {
                var response = GetMetadataResponse.newBuilder();
                response.addTopicsBuilder()
                        .addPartitionsBuilder()
                        .getLeaderBuilder()
                        .setEndpoint(endpoint)
                        .setLeaderEpoch(endpoint.startsWith("frozen") ? 1 : 2);
                observer.onNext(response.build());
                observer.onCompleted();
            }
        };
        return InProcessServerBuilder.forName(prefix + endpoint)
                .directExecutor()
                .addService(service)
                .addService(metadata)
                .build()
                .start();
    }
}
