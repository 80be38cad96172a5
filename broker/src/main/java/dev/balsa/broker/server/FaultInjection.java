package dev.balsa.broker.server;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.fault.ActiveFaults;
import dev.balsa.broker.fault.FaultyFiles;
import dev.balsa.broker.fault.FaultyTransport;
import dev.balsa.broker.fault.PauseInterceptor;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a broker's files, clock, transport and servers for fault injection. When that is disabled, it returns them
 * unwrapped and instantiates nothing from the {@code fault} package.
 */
final class FaultInjection {

    private final BrokerDependencies dependencies;
    private final ResourceStack opened;
    private final @Nullable ActiveFaults faults;
    private @Nullable FaultyTransport transport;

    private FaultInjection(BrokerDependencies dependencies, ResourceStack opened, @Nullable ActiveFaults faults) {
        this.dependencies = dependencies;
        this.opened = opened;
        this.faults = faults;
    }

    static FaultInjection of(BrokerSettings settings, BrokerDependencies system, ResourceStack opened) {
        return of(settings, system, opened, system.platform()::halt);
    }

    /** @param halt terminates the process immediately */
    static FaultInjection of(BrokerSettings settings, BrokerDependencies system, ResourceStack opened, Runnable halt) {
        if (!settings.isFaultInjectionEnabled()) {
            return new FaultInjection(system, opened, null);
        }
        ActiveFaults faults = opened.add(
                "faults",
                new ActiveFaults(system.clock(), new Random(system.seeds().getAsLong()), halt));
        return new FaultInjection(
                new BrokerDependencies(
                        system.clock(),
                        faults.clock(system.wallClock()),
                        system.seeds(),
                        new FaultyFiles(system.files(), faults),
                        system.ids(),
                        system.platform()),
                opened,
                faults);
    }

    /** Returns the ports that the broker must use for faults to take effect. */
    BrokerDependencies dependencies() {
        return dependencies;
    }

    PeerTransport wrap(PeerTransport network) {
        if (faults == null) {
            return network;
        }
        FaultyTransport faulty = new FaultyTransport(network, faults);
        transport = faulty;
        return faulty;
    }

    PeerListener wrap(PeerListener host) {
        FaultyTransport faulty = transport;
        return faulty == null ? host : faulty.wrap(host);
    }

    /** Whether a pause fault is in effect, during which listeners must not start requests. */
    boolean isPaused() {
        return faults != null && faults.isPaused();
    }

    /** Runs the task whenever a fault ends, which may have been a pause. */
    void onPauseEnded(Runnable task) {
        if (faults != null) {
            faults.addHealListener(task);
        }
    }

    /** @param executor resumes intercepted requests */
    Interception interception(MetadataSource metadata, Executor executor) {
        RequestInterceptor interceptor =
                faults == null ? null : dependencies.platform().interceptor().orElse(null);
        UnaryOperator<String> topicIds =
                name -> Optional.ofNullable(metadata.image().topic(name))
                        .map(topic -> topic.id().toString())
                        .orElse("");
        return interceptor == null ? Interception.NONE : new Interception(interceptor, topicIds, executor);
    }

    FaultApi api(int brokerId, AccessControl access) {
        return new FaultApi(brokerId, faults, access);
    }

    /** Makes the peer server subject to pause faults, except for the requests that can end the pause. */
    ServerBuilder<?> peers(ServerBuilder<?> builder) {
        return pausable(builder, FaultServiceGrpc.SERVICE_NAME);
    }

    private ServerBuilder<?> pausable(ServerBuilder<?> builder, String... exemptServices) {
        return faults == null ? builder : builder.intercept(new PauseInterceptor(faults, exemptServices));
    }

    /** Makes the client server subject to pause faults, except for the fault service. */
    ServerBuilder<?> clients(ServerBuilder<?> builder) {
        return pausable(builder, FaultServiceGrpc.SERVICE_NAME);
    }

    /** As {@link #clients}, but a pause holds only records and offsets, so that the console can show and end it. */
    List<ServerServiceDefinition> httpServices(List<ServerServiceDefinition> services) {
        Set<String> held =
                Set.of(ProduceServiceGrpc.SERVICE_NAME, FetchServiceGrpc.SERVICE_NAME, OffsetServiceGrpc.SERVICE_NAME);
        List<ServerServiceDefinition> all = new ArrayList<>();
        for (ServerServiceDefinition service : services) {
            all.add(
                    faults != null
                                    && held.contains(
                                            service.getServiceDescriptor().getName())
                            ? ServerInterceptors.intercept(
                                    service, new PauseInterceptor(faults, FaultServiceGrpc.SERVICE_NAME))
                            : service);
        }
        return all;
    }

    /**
     * Wraps a periodic task to be skipped during a pause. Call it last at startup, so that shutdown heals all faults
     * first.
     */
    Runnable periodic(Runnable work) {
        ActiveFaults enabled = faults;
        if (enabled == null) {
            return work;
        }
        // Shutdown must not wait for a fault's lease to expire.
        opened.onClose("injected faults", () -> enabled.heal(Set.of()));
        return enabled.unlessPaused(work);
    }
}
