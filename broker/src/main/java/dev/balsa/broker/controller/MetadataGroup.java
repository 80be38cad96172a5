package dev.balsa.broker.controller;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataFormatException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.replication.statemachine.Request;
import dev.balsa.broker.replication.statemachine.StateMachine;
import dev.balsa.broker.replication.statemachine.StateMachine.Batch;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This broker's replica of the metadata log. Publishes every committed change of the image and, as leader, is the
 * active controller. Thread-safe.
 */
public final class MetadataGroup implements Controller {
    /** Display name of the metadata log; reserved, so no user topic can have it. */
    public static final String TOPIC = "__metadata";

    /** One command per entry, because a single command can create thousands of records. */
    static final StateMachineRuntime.Options OPTIONS = new StateMachineRuntime.Options(
            "controller",
            /* maxPendingRequests= */ 2_000,
            /* maxCommandsPerEntry= */ 1,
            /* maxEntriesInFlight= */ 1_000,
            /* isEssential= */ true);

    private static final long ADVANCE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final MetadataDependencies dependencies;
    private final CommandEvaluator evaluator;
    private final Rejections rejections = new Rejections();
    private final StateMachineRuntime<MetadataImage, CommandRequest, MetadataRecord> runtime;

    private Future<?> advancing = CompletableFuture.completedFuture(null);
    private volatile MetadataShares shares;
    private long advancedNanos;
    private @Nullable PlanInputs planned;

    /** The version also changes with the leader. */
    private record PlanInputs(long version, List<Integer> alive, List<Integer> diverged, Configuration configuration) {}

    /** The store in {@code ports} must be loaded. */
    public MetadataGroup(RaftGroup group, MetadataDependencies dependencies) {
        this.dependencies = dependencies;
        this.shares = new MetadataShares(dependencies.settings(), dependencies.liveness());
        this.evaluator = new CommandEvaluator(
                dependencies.settings(),
                dependencies.liveness(),
                dependencies.ids(),
                dependencies.initialControllers());
        this.runtime = new StateMachineRuntime<>(
                group,
                new Machine(),
                dependencies.store(),
                OPTIONS,
                new StateMachineRuntime.Dependencies(
                        dependencies.worker(),
                        dependencies.retention(),
                        dependencies.targetAssignment(),
                        dependencies.fatal()));
    }

    /** The listener to register with the Raft host. */
    public GroupListener listener() {
        return runtime;
    }

    @Override
    public CompletableFuture<CommandReply> submit(ControllerCommand command, long deadlineNanos) {
        CommandRequest request = new CommandRequest(command, deadlineNanos);
        request.countRejection(rejections);
        runtime.submit(request);
        return request.reply();
    }

    @Override
    public CompletableFuture<MetadataImage> read(long deadlineNanos) {
        return read(FairShares.ANONYMOUS, deadlineNanos);
    }

    /** @param owner the holder of the read's place in the controller's queue */
    public CompletableFuture<MetadataImage> read(String owner, long deadlineNanos) {
        return runtime.read(owner, image -> image, 0, deadlineNanos);
    }

    @Override
    public int leadingTerm() {
        return runtime.leadingTerm();
    }

    /**
     * As active controller, takes the next steps towards the operator's goals. Call it periodically, from one thread.
     */
    public void advanceMoves(long nowNanos) {
        MetadataImage image = runtime.state();
        boolean hasWork =
                image.membership().movesReplicas() || image.membership().throttleBytesPerSecond() > 0;
        if (!hasWork
                || leadingTerm() == 0
                || dependencies.liveness().isInGracePeriod()
                || !advancing.isDone()
                || (planned != null && nowNanos - advancedNanos < ADVANCE_INTERVAL_NANOS)) {
            return;
        }
        advancedNanos = nowNanos;
        Configuration configuration = status().configuration();
        // Planning visits every partition on the event loop, so it is not repeated while a long move changes nothing.
        PlanInputs inputs = new PlanInputs(
                image.version(),
                image.brokers().keySet().stream()
                        .filter(dependencies.liveness()::isAlive)
                        .toList(),
                image.membership().brokersIn(BrokerState.DECOMMISSIONING).stream()
                        .filter(dependencies.liveness()::mayHaveDivergence)
                        .toList(),
                configuration);
        if (inputs.equals(planned) && advancing.state() == Future.State.SUCCESS) {
            return;
        }
        planned = inputs;
        Set<Integer> members = Stream.concat(configuration.voters().stream(), configuration.learners().stream())
                .map(ReplicaId::brokerId)
                .collect(Collectors.toSet());
        advancing = submit(
                new ControllerCommand.AdvanceMoves(members, leadingTerm()), nowNanos + 10 * ADVANCE_INTERVAL_NANOS);
    }

    /** Measures the limits that the controller enforces. A rejection counts on the node that was active controller. */
    public List<LimitUsage> limits(long hostedReplicas, BrokerCapacity capacity, HeapAccount heap) {
        MetadataImage image = runtime.state();
        List<LimitUsage> limits = new ArrayList<>(SecurityControl.limits(image.security(), rejections));
        limits.add(
                rejections.usage(Limit.GROUP_OPTIONS, image.configuredGroups().size(), ConfigControl.MAX_GROUPS));
        limits.addAll(QueueControl.limits(image, capacity, rejections));
        limits.add(rejections.usage(Limit.METADATA_MEMORY, heap.usedBytes(), heap.limitBytes()));
        limits.add(rejections.usage(Limit.REPLICAS, hostedReplicas, capacity.maxReplicas()));
        limits.add(rejections.usage(
                Limit.PARTITIONS,
                image.partitions().size(),
                Math.min(capacity.maxPartitions(), dependencies.settings().maxPartitions())));
        return leadingTerm() == 0 ? limits : shares.withHolders(limits);
    }

    /** The Raft status as of the last role or configuration change. */
    public RaftStatus status() {
        return runtime.status();
    }

    private static final class CommandRequest extends Request<CommandReply> {
        private final ControllerCommand command;

        CommandRequest(ControllerCommand command, long deadlineNanos) {
            super(
                    command instanceof ControllerCommand.Owned owned ? owned.owner() : FairShares.ANONYMOUS,
                    0,
                    deadlineNanos);
            this.command = command;
        }
    }

    private final class Machine implements StateMachine<MetadataImage, CommandRequest, MetadataRecord> {
        @Override
        public ByteBuffer encode(Batch<MetadataRecord> batch) {
            return MetadataRecordBatch.encode(batch.records(), batch.timeMs());
        }

        @Override
        public Batch<MetadataRecord> decode(ByteBuffer payload) throws IOException {
            try {
                List<MetadataRecord> records = MetadataRecordBatch.decode(payload);
                for (MetadataRecord record : records) {
                    if (record.hasFeatureLevelRaised()) {
                        dependencies
                                .settings()
                                .featureLevels()
                                .checkReadable(record.getFeatureLevelRaised().getLevel());
                    }
                }
                return new Batch<>(records, 0);
            } catch (MetadataFormatException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public MetadataImage apply(
                MetadataImage image, long index, Batch<MetadataRecord> batch, @Nullable MetadataImage decided) {
            MetadataDelta delta = new ImageBuilder(image)
                    .version(index)
                    .applyAll(batch.records())
                    .delta();
            dependencies.store().addTasks(delta);
            dependencies.publisher().publish(delta);
            return delta.image();
        }

        @Override
        public StateMachine.Leader<MetadataImage, CommandRequest, MetadataRecord> lead() {
            dependencies.liveness().onBecomeLeader();
            shares = new MetadataShares(dependencies.settings(), dependencies.liveness());
            return CommandRound::new;
        }

        @Override
        public Failure redirect(int leaderId, int term) {
            BrokerRegistration broker = runtime.state().broker(leaderId);
            if (broker == null) {
                return Failure.of(ErrorReason.NO_LEADER, "the active controller has not registered yet; retry shortly")
                        .withLeader(LeaderAndEpoch.UNKNOWN)
                        .withRetryAfterMs(200);
            }
            return Failure.of(ErrorReason.NOT_LEADER, "the active controller is broker " + leaderId + "; retry there")
                    .withLeader(new LeaderAndEpoch(leaderId, term));
        }

        @Override
        public void onRoleChange(RaftStatus status) {
            dependencies.leadership().accept(status);
        }

        @Override
        public void onSnapshotInstalled(MetadataImage before, MetadataImage after) {
            dependencies.publisher().publish(MetadataDelta.between(before, after));
        }
    }

    private final class CommandRound implements StateMachine.Round<MetadataImage, CommandRequest, MetadataRecord> {
        private final List<MetadataRecord> records = new ArrayList<>();
        private MetadataImage image;

        CommandRound(MetadataImage image) {
            this.image = image;
        }

        @Override
        public Consumer<MetadataImage> decide(CommandRequest request) throws FailureException {
            CommandDecision decision = evaluator.evaluate(image, request.command);
            MetadataImage changed =
                    new ImageBuilder(image).applyAll(decision.records()).image();
            // The brokers' own commands are frequent, and create next to nothing.
            if (request.command instanceof ControllerCommand.Owned
                    && !decision.records().isEmpty()) {
                shares.charge(request.owner(), image, changed);
            }
            image = changed;
            records.addAll(decision.records());
            return committed -> request.reply().complete(new CommandReply(decision.result(), committed.version()));
        }

        @Override
        public Batch<MetadataRecord> finish() {
            return new Batch<>(records, dependencies.wallClock().millis());
        }

        @Override
        public MetadataImage state() {
            return image;
        }
    }
}
