package dev.balsa.broker.cluster.health;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Selects the problems that make it unsafe to stop brokers, although every quorum would remain. */
public final class StopBlockers {

    /** The problem's broker could not serve the clients of a stopped one, and may need a restart itself. */
    private static final Set<String> NEED_RESTART =
            Set.of(AddressHealth.UNUSABLE, PeerTrustHealth.NAME_REJECTED, "BROKER_NOT_READY");

    /** Any stop makes clients and brokers open connections, which these would break. New files end them. */
    private static final Set<String> BREAK_CONNECTIONS =
            Set.of(CertificateHealth.EXPIRED, CertificateHealth.INVALID, PeerTrustHealth.REJECTED);

    private StopBlockers() {}

    /** @param problems the errors of one health check */
    public static List<Problem> of(List<Problem> problems, Set<Integer> brokers) {
        // Taken over all such problems, or two brokers that need a restart would wait for each other.
        boolean isRepair = problems.stream()
                .filter(problem -> NEED_RESTART.contains(problem.kind()))
                .map(Problem::brokerId)
                .collect(Collectors.toSet())
                .containsAll(brokers);
        return problems.stream()
                .filter(problem -> BREAK_CONNECTIONS.contains(problem.kind())
                        || (NEED_RESTART.contains(problem.kind()) && !isRepair)
                        || (problem.kind().equals(CertificateHealth.FILES_UNUSABLE)
                                && brokers.contains(problem.brokerId())))
                .toList();
    }
}
