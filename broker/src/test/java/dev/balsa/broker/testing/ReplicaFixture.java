package dev.balsa.broker.testing;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.PartitionDependencies;
import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.produce.AbortedMemory;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.Registration;
import dev.balsa.broker.partition.produce.UncommittedBytes;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.state.ProducerExpiry;
import dev.balsa.broker.queue.leader.DeadLetterSink;
import dev.balsa.broker.queue.leader.QueueFeature;
import dev.balsa.broker.queue.leader.QueueMemory;
import dev.balsa.broker.queue.leader.QueuePolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.tiering.RemoteCache;
import dev.balsa.broker.tiering.TieringFeature;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A single-threaded replica of orders-0 on broker 1, whose clocks and storage the test drives manually. */
public final class ReplicaFixture {
    public static final long TIMEOUT_MS = 1_000;
    public static final ProducePolicy DEFAULT_POLICY = Batches.POLICY;

    public final ManualClock clock = new ManualClock();
    public final SimulatedObjects remote = new SimulatedObjects(clock);
    public final TestRetention retention = new TestRetention();
    public final FakeLog log = new FakeLog(descriptor(new RaftGroupId(1), "orders", 0));
    public final FakeHost host = new FakeHost();
    public final FakeRegistrar coordinator = new FakeRegistrar();
    public final MemoryPartitionStates states;
    public final ArrayDeque<Runnable> coldReads = new ArrayDeque<>();
    /** The number of cold reads that went to the pool for consumers far behind. */
    public int backlogReads;

    public final List<String> leaderships = new ArrayList<>();
    public final PartitionBudgets budgets;
    public final Replicas replicas;
    public final FakeGroup group;
    public final PartitionReplica replica;
    public final QueueMemory queueMemory = new QueueMemory(new HeapBudget(1 << 30));
    public List<QueuePolicy> queues = List.of();
    public DeadLetterSink deadLetters = _ -> new CompletableFuture<>();
    public ProducePolicy policy = DEFAULT_POLICY;

    public ReplicaFixture() {
        this(PartitionSettings.DEFAULT);
    }

    public ReplicaFixture(PartitionSettings settings) {
        this(settings, new MemoryPartitionStates(), List.of());
    }

    /** A replica with a broker-wide limit on uncommitted bytes. */
    public ReplicaFixture(long maxUncommittedBytes) {
        this(
                PartitionSettings.DEFAULT,
                new MemoryPartitionStates(),
                List.of(),
                Copy.of(budgets())
                        .with(
                                PartitionBudgets::uncommitted,
                                new UncommittedBytes(HeapAccount.fixed(maxUncommittedBytes)))
                        .build());
    }

    /** A replica with a broker-wide limit on the heap for aborted transactions. */
    public static ReplicaFixture withAbortedMemory(long limitBytes) {
        return new ReplicaFixture(
                PartitionSettings.DEFAULT,
                new MemoryPartitionStates(),
                List.of(),
                Copy.of(budgets())
                        .with(PartitionBudgets::aborted, new AbortedMemory(HeapAccount.fixed(limitBytes)))
                        .build());
    }

    public static PartitionBudgets budgets() {
        return PartitionBudgets.of(
                new HeapBudget(1 << 30), /* producerCacheBytes= */ 1 << 26, /* maxProducerRows= */ Long.MAX_VALUE);
    }

    /** A replica that restarts with existing producer state and segments. */
    public ReplicaFixture(PartitionSettings settings, MemoryPartitionStates states, List<Entry> stored) {
        this(settings, states, stored, budgets());
    }

    public ReplicaFixture(
            PartitionSettings settings,
            MemoryPartitionStates states,
            List<Entry> stored,
            PartitionBudgets budgets,
            PartitionFeature... moreFeatures) {
        this.budgets = budgets;
        this.states = states;
        PartitionDependencies dependencies = new PartitionDependencies(
                clock,
                states,
                (group, term, leaderId, _) -> leaderships.add(group + " term " + term + " leader " + leaderId),
                new ReadPools(coldReads::add, read -> {
                    backlogReads++;
                    coldReads.add(read);
                }),
                group -> new NoReassignment(),
                group -> policy,
                retention.dependencies(clock),
                TestRetention.idleCleaner(),
                Stream.concat(
                                Stream.<PartitionFeature>of(
                                        new QueueFeature(
                                                (_, _) -> queues,
                                                deadLetter -> deadLetters.write(deadLetter),
                                                queueMemory),
                                        new TieringFeature(
                                                TestRetention.noUploads(),
                                                new RemoteCache(
                                                        remote, HeapAccount.fixed(64 << 20), clock, remote::schedule))),
                                Stream.of(moreFeatures))
                        .toList(),
                RareBranches.NONE);
        replicas = new Replicas(host, dependencies, budgets);

        log.store(stored);
        try {
            replica = replicas.start(log, settings, RaftSettings.DEFAULT);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        group = Objects.requireNonNull(host.group(new RaftGroupId(1)));
        group.recovered(stored);
    }

    public static GroupDescriptor descriptor(RaftGroupId group, String topic, int partition) {
        ReplicaId self = new ReplicaId(1, new UUID(7, 1));
        return new GroupDescriptor(
                group, topic, new UUID(9, group.value()), partition, self, Configuration.ofVoters(List.of(self)));
    }

    public Produced produce(CheckedBatch batch, Acks acks) {
        return produce(batch, acks, new WritePipeline(), false);
    }

    public Produced produce(CheckedBatch batch, Acks acks, WritePipeline pipeline, boolean resume) {
        Produced produced = submit(batch, acks, pipeline, resume);
        group.run();
        return produced;
    }

    /** Submits without running the event loop, so that several writes can be batched. */
    public Produced submit(CheckedBatch batch, Acks acks, WritePipeline pipeline, boolean resume) {
        Produced produced = new Produced();
        Registration registration = batch.isTransactional() ? coordinator.forWrite(replica) : null;
        replica.produce(
                new ProduceWrite(batch, acks, 0, clock.inMs(TIMEOUT_MS), pipeline, resume, registration, produced));
        return produced;
    }

    /** Appends the marker that ends a transaction and its epoch, without committing it. */
    public CompletableFuture<Void> mark(long producerId, int epoch, boolean isCommit) {
        return mark(new TransactionMarker(producerId, (short) epoch, FakeRegistrar.numberOf(epoch), isCommit, true));
    }

    public CompletableFuture<Void> mark(TransactionMarker marker) {
        CompletableFuture<Void> committed = replica.writeMarker(marker);
        group.run();
        return committed;
    }

    /** Reads committed transactions from memory or segments. */
    public ReadOutcome.Found readCommitted(long offset, int maxBytes) {
        ResultCaptor<ReadOutcome> result = new ResultCaptor<>();
        replica.read(new ReadRequest(offset, maxBytes, true, 0, Isolation.READ_COMMITTED, result));
        group.run();
        runColdReads();
        return result.get(ReadOutcome.Found.class);
    }

    public ResultCaptor<ReadOutcome> read(long offset) {
        return read(offset, 1 << 20);
    }

    public ResultCaptor<ReadOutcome> read(long offset, int maxBytes) {
        ResultCaptor<ReadOutcome> result = new ResultCaptor<>();
        replica.read(new ReadRequest(offset, maxBytes, true, 0, Isolation.READ_UNCOMMITTED, result));
        group.run();
        return result;
    }

    /** Runs one expiry pass at a time when everything written so far has expired. */
    public void expireProducers() {
        ManualClock timer = new ManualClock();
        ProducerExpiry expiry = new ProducerExpiry(
                replicas::producerStates,
                budgets.producers(),
                /* expiryMs= */ 1,
                () -> ClusterTime.of(Long.MAX_VALUE / 2),
                timer,
                Runnable::run);
        timer.advanceMs(1);
        expiry.poll();
        group.run();
    }

    public void runColdReads() {
        do {
            while (!coldReads.isEmpty()) {
                coldReads.remove().run();
            }
            group.run();
        } while (!coldReads.isEmpty());
    }

    /** The base offset of each data entry. */
    public static List<Long> baseOffsets(List<Entry> entries) {
        return entries.stream()
                .filter(entry -> EntryFrame.offsetCount(entry) > 0)
                .map(EntryFrame::baseOffset)
                .toList();
    }
}
