package dev.balsa.chaos.simulated;

import dev.balsa.broker.api.group.ShareGroupApi;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Futures;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Members of a share group that join and leave at random. They call the application layer directly, like a {@link
 * ClassicGroupClient}, and fetch nothing. A member's epoch must never decrease, and names one assignment. In a healthy
 * cluster, every partition must get a member and every member a partition.
 */
final class ShareGroupWorkload implements Workload {
    private static final Invariant INVARIANT = Invariant.SHARE_GROUP;
    private static final String GROUP = "share-members";
    private static final int REQUEST_BYTES = 100;

    private enum Phase {
        CHURN,
        STAY,
        LEAVE
    }

    private final SimulatedClientContext context;
    private final List<SimulatedMachine> machines;
    private final Randomness random;
    private final List<Client> clients = new ArrayList<>();
    private Phase phase = Phase.CHURN;
    private @Nullable String violation;

    ShareGroupWorkload(SimulatedCluster cluster) {
        this.context = cluster.context();
        this.machines = cluster.machines();
        this.random = context.world().random(GROUP);
    }

    @Override
    public void start() {
        for (int count = random.between(1, 5); count > 0; count--) {
            clients.add(new Client("member-" + count));
        }
        clients.forEach(Client::act);
    }

    @Override
    public void afterRollback() {
        clients.forEach(client -> client.byEpoch.clear());
    }

    /** Checks the assignment in the healthy cluster, and empties the group. */
    @Override
    public void stop() {
        Waiter waiter = new Waiter(context.world());
        phase = Phase.STAY;
        clients.forEach(client -> client.assigned = Set.of());
        waiter.until(
                INVARIANT,
                this::isCovered,
                () -> "the assignment is incomplete: "
                        + clients.stream().map(client -> client.assigned).toList());
        phase = Phase.LEAVE;
        waiter.until(
                INVARIANT, () -> clients.stream().allMatch(client -> client.hasLeft), () -> "a member cannot leave");
        if (violation != null) {
            throw INVARIANT.violation(violation);
        }
    }

    private boolean isCovered() {
        return clients.stream().noneMatch(client -> client.assigned.isEmpty())
                && clients.stream()
                                .flatMap(client -> client.assigned.stream())
                                .distinct()
                                .count()
                        >= context.workload().partitions().size();
    }

    private final class Client {
        private final String id;
        private final TreeMap<Long, Set<PartitionKey>> byEpoch = new TreeMap<>();
        private Set<PartitionKey> assigned = Set.of();
        private long epoch;
        private int broker;
        private boolean hasLeft;

        Client(String id) {
            this.id = id;
        }

        void act() {
            boolean isFinal = phase == Phase.LEAVE;
            boolean leaves = isFinal || (phase == Phase.CHURN && random.chance(0.1));
            CompletableFuture<Runnable> outcome = new CompletableFuture<>();
            machines.get(broker).serve(random.between(100, 20_000), api -> {
                var _ = (leaves ? leave(api.shareGroups(), isFinal) : heartbeat(api.shareGroups()))
                        .exceptionally(
                                error -> () -> onFailure(Futures.failure(error).reason(), isFinal))
                        .thenAccept(outcome::complete);
            });
            // A response that takes longer is lost.
            context.world().queue().in(SimulatedRun.us(random.between(30, 800)), () -> {
                outcome.getNow(() -> onFailure(ErrorReason.COMMIT_TIMEOUT, isFinal))
                        .run();
                if (!hasLeft) {
                    act();
                }
            });
        }

        private CompletableFuture<Runnable> leave(ShareGroupApi api, boolean isFinal) {
            return api.leave(new SimulatedRequest(), GROUP, id).thenApply(_ -> () -> onRemoved(isFinal));
        }

        private CompletableFuture<Runnable> heartbeat(ShareGroupApi api) {
            Subscription subscription = epoch == 0
                    ? Subscription.ofTopics(List.of(context.workload().topic()))
                    : null;
            return api.heartbeat(new SimulatedRequest(), GROUP, id, epoch, subscription, REQUEST_BYTES)
                    .thenApply(assignment -> () -> onAssigned(assignment));
        }

        private void onAssigned(ShareGroupApi.Assignment assignment) {
            epoch = assignment.memberEpoch();
            assigned = assignment.partitions();
            // The partitions are withheld until the coordinator knows their queue.
            if (!assigned.isEmpty()
                    && !context.workload().rollbacks().isActive()
                    && (!byEpoch.computeIfAbsent(epoch, _ -> assigned).equals(assigned) || epoch < byEpoch.lastKey())) {
                violation = id + " received " + assignment + " after " + byEpoch;
            }
        }

        private void onFailure(ErrorReason reason, boolean isFinal) {
            if (reason == ErrorReason.UNKNOWN_MEMBER || reason == ErrorReason.FENCED_MEMBER_EPOCH) {
                onRemoved(isFinal);
                return;
            }
            if (!reason.isRetriable() && reason != ErrorReason.DISK_FULL) {
                violation = id + " received " + reason + ", which would stop a consumer";
            }
            broker = (broker + 1) % machines.size();
        }

        private void onRemoved(boolean isFinal) {
            epoch = 0;
            assigned = Set.of();
            hasLeft = isFinal;
        }
    }
}
