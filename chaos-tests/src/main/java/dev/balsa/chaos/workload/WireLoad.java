package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import io.grpc.ManagedChannel;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** The state that the simulator's {@link WireClient}s share. It outlasts their crashes. */
public final class WireLoad {
    public enum Role {
        IDEMPOTENT_PRODUCER,
        LEADER_PRODUCER,
        TRANSACTOR,
        READER,
        COMMITTED_READER,
        MEMBER
    }

    public static final Map<String, String> BROKER_OPTIONS = Map.of(
            "group.consumer.session.timeout.ms",
            Integer.toString(WireMember.SESSION_MS),
            "group.consumer.heartbeat.interval.ms",
            "300");

    final WorkloadContext context;
    final List<String> bootstrap;
    final boolean hasStoreFaults;
    final LongSupplier clockErrorMs;
    /** The InitProducerId requests without a response. Each may still fence one producer. */
    int strayInits;

    private final Set<Role> stalled = EnumSet.noneOf(Role.class);

    /** @param clockErrorMs by how much a majority of the clocks may have been wrong */
    public WireLoad(
            WorkloadContext context, List<String> bootstrap, boolean hasStoreFaults, LongSupplier clockErrorMs) {
        this.context = context;
        this.bootstrap = List.copyOf(bootstrap);
        this.hasStoreFaults = hasStoreFaults;
        this.clockErrorMs = clockErrorMs;
    }

    /** @param network opens a channel with a connection of its own to an endpoint */
    public RawClient client(Role role, ClientProcess process, Function<String, ManagedChannel> network) {
        var setup = new WireClient.Setup(this, process, network, () -> stalled.remove(role));
        return switch (role) {
            case IDEMPOTENT_PRODUCER -> new WireProducer(setup, AckLevel.ALL);
            case LEADER_PRODUCER -> new WireProducer(setup, AckLevel.LEADER);
            case TRANSACTOR -> new WireTransactor(setup);
            case READER, COMMITTED_READER -> new WireReader(setup, role == Role.COMMITTED_READER);
            case MEMBER -> new WireMember(setup);
        };
    }

    public void expectProgress() {
        stalled.addAll(List.of(Role.values()));
    }

    /** Returns the roles that have written, read or committed nothing since {@link #expectProgress}. */
    public List<Role> stalled() {
        return List.copyOf(stalled);
    }
}
