package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.net.Impairment;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.Parameter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Injects the {@linkplain dev.balsa.chaos.plan.FaultKind#isNetwork network faults}. Thread-safe; faults may overlap.
 *
 * @param clients the hosts on which the clients under test run
 */
public record NetworkInjector(NetworkLab network, List<Integer> clients) {
    /** Injects the fault into these brokers, and returns the action that heals it. */
    public Undo inject(Fault fault, List<Integer> ids) throws IOException {
        List<Integer> others =
                network.brokers().stream().filter(id -> !ids.contains(id)).toList();
        return switch (fault.kind()) {
            case CUT -> network.cut(ids, others);
            case ONE_WAY_CUT ->
                fault.is(Parameter.INBOUND) ? network.drop(others, ids, 100) : network.drop(ids, others, 100);
            case BRIDGE -> {
                int half = (others.size() + 1) / 2;
                yield network.cut(others.subList(0, half), others.subList(half, others.size()));
            }
            case ISOLATE -> network.cut(ids, withClients(others));
            case CLIENT_CUT -> network.cut(ids, clients);
            case LOSS -> {
                List<Integer> all = withClients(network.brokers());
                int percent = fault.get(Parameter.PERCENT);
                yield Undo.all(List.of(network.drop(ids, all, percent), network.drop(all, ids, percent)));
            }
            case BANDWIDTH -> forEach(ids, id -> network.limitRate(id, fault.get(Parameter.KILOBITS_PER_SECOND)));
            case DELAY ->
                network.impair(ids, Impairment.delay(fault.get(Parameter.DELAY_MS), fault.get(Parameter.JITTER_MS)));
            case DUPLICATE -> network.impair(ids, Impairment.duplicate(fault.get(Parameter.PERCENT)));
            case REORDER -> network.impair(ids, Impairment.reorder(fault.get(Parameter.PERCENT)));
            case RESET ->
                forEach(ids, id -> {
                    network.resetConnections(id);
                    return () -> {};
                });
            case FORGET_CONNECTIONS -> forEach(ids, id -> network.forgetConnections(id, clients));
            default -> throw new IllegalArgumentException(fault.kind().text() + " is not a network fault");
        };
    }

    private interface BrokerFault {
        Undo inject(int id) throws IOException;
    }

    private static Undo forEach(List<Integer> ids, BrokerFault fault) throws IOException {
        List<Undo> undo = new ArrayList<>();
        for (int id : ids) {
            undo.add(fault.inject(id));
        }
        return Undo.all(undo);
    }

    private List<Integer> withClients(List<Integer> brokers) {
        return Stream.concat(brokers.stream(), clients.stream()).toList();
    }
}
