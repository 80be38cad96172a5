package dev.balsa.broker.server;

import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;

/** Publishes the broker's liveness and readiness through the gRPC health service. */
final class Readiness {
    private final HealthStatusManager health = new HealthStatusManager();
    private ServingStatus published = ServingStatus.UNKNOWN;

    BindableService service() {
        return health.getHealthService();
    }

    /** Control thread only, except for the first call. */
    void publish(boolean ready) {
        ServingStatus status = ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        if (status != published) {
            published = status;
            health.setStatus("readiness", status);
        }
    }

    /** Permanently reports the broker as neither live nor ready. */
    void shutdown() {
        health.enterTerminalState();
    }
}
