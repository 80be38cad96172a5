package dev.balsa.bench.network;

import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.nemesis.NetworkInjector;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The faults of the chaos harness with their arguments. Under each, a client can reach a leader of every partition. */
public enum ClientFault {
    LOSS(FaultKind.LOSS, 5),
    DUPLICATE(FaultKind.DUPLICATE, 20),
    DELAY(FaultKind.DELAY, 40, 20),
    REORDER(FaultKind.REORDER, 20),
    BANDWIDTH(FaultKind.BANDWIDTH, 6_000),
    RESET(FaultKind.RESET),
    FORGET_CONNECTIONS(FaultKind.FORGET_CONNECTIONS),
    CUT(FaultKind.CUT),
    ONE_WAY_CUT_IN(FaultKind.ONE_WAY_CUT, 1),
    ONE_WAY_CUT_OUT(FaultKind.ONE_WAY_CUT, 0),
    BRIDGE(FaultKind.BRIDGE),
    ISOLATE(FaultKind.ISOLATE),
    /** The leaders on the victim are reachable only through another broker. */
    CLIENT_CUT(FaultKind.CLIENT_CUT),
    /** A silent broker, whose kernel still accepts connections and data. */
    PAUSE(FaultKind.PAUSE);

    @SuppressWarnings("ImmutableEnumChecker") // Its list is unmodifiable.
    private final Fault fault;

    ClientFault(FaultKind kind, Integer... arguments) {
        this.fault = Fault.of(kind, arguments);
    }

    public FaultKind kind() {
        return fault.kind();
    }

    /** Whether it hits all brokers at once, whatever the victim. */
    public boolean hitsAllBrokers() {
        return switch (this) {
            case LOSS, DUPLICATE, DELAY, REORDER, BANDWIDTH, RESET, FORGET_CONNECTIONS -> true;
            default -> false;
        };
    }

    public Undo inject(ClientLab lab, List<Integer> clientHosts, int victim) throws IOException {
        if (this == PAUSE) {
            BrokerHost host = lab.cluster().host(victim);
            host.pause();
            return host::resume;
        }
        List<Integer> brokers = lab.network().brokers();
        // The target of a bridge is the broker that keeps its links.
        int target = this == BRIDGE ? victim % brokers.size() + 1 : victim;
        return new NetworkInjector(lab.network(), clientHosts)
                .inject(fault, hitsAllBrokers() ? brokers : List.of(target));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
