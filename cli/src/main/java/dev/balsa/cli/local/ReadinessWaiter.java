package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Waits until the given brokers of a local cluster are ready, and reports why one failed to start. */
final class ReadinessWaiter {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int CONNECT_MS = 1_000;

    private final LocalCluster cluster;
    private final Terminal terminal;
    private final BrokerLauncher launcher;
    private final List<Integer> brokers;

    ReadinessWaiter(List<Integer> brokers, LocalCluster cluster, Terminal terminal, BrokerLauncher launcher) {
        this.brokers = brokers;
        this.cluster = cluster;
        this.terminal = terminal;
        this.launcher = launcher;
    }

    void await(Duration timeout) throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (int id : brokers) {
            await(id, deadlineNanos);
            terminal.progress("broker " + id
                    + (isMember(id) ? " is ready on " + cluster.layout().ports().endpoint(id) : " was decommissioned"));
        }
    }

    private void await(int brokerId, long deadlineNanos) throws IOException {
        // Probe with a plain socket first: on a small machine, loading gRPC here delays the brokers' startup.
        while (!isListening(brokerId) && isMember(brokerId)) {
            checkProgress(brokerId, deadlineNanos);
            LockSupport.parkNanos(POLL_NANOS);
        }
        ManagedChannel channel = GrpcChannels.builder(
                        cluster.layout().ports().endpoint(brokerId),
                        ClientSecurity.of(cluster.layout().clientOptions()))
                .disableRetry()
                .build();
        try {
            while (!isReady(channel) && isMember(brokerId)) {
                checkProgress(brokerId, deadlineNanos);
                LockSupport.parkNanos(POLL_NANOS);
                channel.resetConnectBackoff();
            }
        } finally {
            channel.shutdownNow();
        }
    }

    /** Watches all brokers while waiting for one, since that one cannot become ready without a quorum. */
    private void checkProgress(int brokerId, long deadlineNanos) throws IOException {
        for (int id : brokers) {
            if (cluster.running(id).isPresent() || !isMember(id)) {
                continue;
            }
            if (launcher.hasStarted(id)) {
                throw launcher.log(id).failure(ExitCode.FAILED, "broker " + id + " exited during startup");
            }
            // Its previous process was still exiting when this command began.
            launcher.start(id);
        }
        if (System.nanoTime() - deadlineNanos > 0) {
            BrokerLog log = launcher.log(brokerId);
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE,
                    "broker " + brokerId + " did not become ready in time" + log.excerpt(),
                    "wait and run balsa up again, or read " + log.file());
        }
    }

    /** A broker that was decommissioned while it was down learns of that when it starts. */
    private boolean isMember(int brokerId) {
        return cluster.members().contains(brokerId);
    }

    private boolean isListening(int brokerId) {
        String endpoint = cluster.layout().ports().endpoint(brokerId);
        int colon = endpoint.lastIndexOf(':');
        try (Socket probe = new Socket()) {
            probe.connect(
                    new InetSocketAddress(
                            endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1))),
                    CONNECT_MS);
            return true;
        } catch (IOException e) {
            // Not listening yet.
            return false;
        }
    }

    private static boolean isReady(ManagedChannel channel) {
        try {
            return HealthGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(1, TimeUnit.SECONDS)
                            .check(HealthCheckRequest.newBuilder()
                                    .setService("readiness")
                                    .build())
                            .getStatus()
                    == ServingStatus.SERVING;
        } catch (StatusRuntimeException e) {
            // Not ready yet; the caller checks whether the process is alive.
            return false;
        }
    }
}
