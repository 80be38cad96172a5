package dev.balsa.bench.consumergroups;

import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaderHint;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/** Keeps several connections per coordinator, since each allows a limited number of concurrent calls. */
final class CoordinatorChannels implements AutoCloseable {
    private static final int CONNECTIONS = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final String endpoint;
    private final Map<String, List<ManagedChannel>> channels = new TreeMap<>();

    /** @param endpoint any broker's host:port */
    CoordinatorChannels(String endpoint) {
        this.endpoint = endpoint;
    }

    /** @param number the caller's index, used to pick a connection */
    Channel to(String group, int number) {
        return channel(coordinator(group), number);
    }

    private synchronized Channel channel(String to, int number) {
        List<ManagedChannel> open = channels.computeIfAbsent(to, ignored -> {
            List<ManagedChannel> made = new ArrayList<>();
            for (int i = 0; i < CONNECTIONS; i++) {
                made.add(GrpcChannels.builder(to).directExecutor().build());
            }
            return made;
        });
        return open.get(Math.floorMod(number, CONNECTIONS));
    }

    private String coordinator(String group) {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                LeaderHint hint = GroupServiceGrpc.newBlockingStub(channel(endpoint, 0))
                        .findCoordinator(FindCoordinatorRequest.newBuilder()
                                .setGroup(group)
                                .build())
                        .getCoordinator();
                return hint.getEndpoint();
            } catch (StatusRuntimeException e) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw e;
                }
                LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
            }
        }
    }

    @Override
    public synchronized void close() {
        channels.values().forEach(open -> open.forEach(ManagedChannel::shutdownNow));
    }
}
