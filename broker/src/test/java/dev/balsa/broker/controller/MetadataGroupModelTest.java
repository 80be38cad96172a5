package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.controller.ControllerCommand.AddPartitions;
import dev.balsa.broker.controller.ControllerCommand.AllocateProducerIds;
import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.DeleteTopic;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.replication.statemachine.RecordEntryFactory;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.log.Entry;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized test with commands, elections, log truncation, stale leaders and crashes that lose unflushed state.
 * Acknowledged commands must persist, definitely rejected ones must have no effect, ids must be unique, and all
 * replicas must converge.
 */
class MetadataGroupModelTest {
    private static final int REPLICAS = 3;

    static List<Long> seeds() {
        List<Long> seeds = new ArrayList<>();
        for (long seed = 1; seed <= 60; seed++) {
            seeds.add(seed);
        }
        return seeds;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void responsesMatchFinalState(long seed) throws Exception {
        Cluster cluster = new Cluster(seed);
        for (int step = 0; step < 400; step++) {
            cluster.step();
        }
        cluster.settle();
        cluster.check();
    }

    /** A submitted command and its response. */
    private record Submission(String topic, CompletableFuture<CommandReply> reply) {}

    private static final class Cluster {
        private final long seed;
        private final Random random;
        private final InstantSource wallClock = InstantSource.fixed(Instant.ofEpochMilli(5));
        private final ScriptedGroup[] groups = new ScriptedGroup[REPLICAS];
        private final MetadataGroup[] replicas = new MetadataGroup[REPLICAS];
        private final MemoryStateStore[] stores = new MemoryStateStore[REPLICAS];
        private final MetadataPublisher[] publishers = new MetadataPublisher[REPLICAS];
        private final List<Entry> committedLog = new ArrayList<>();
        private final List<Submission> created = new ArrayList<>();
        private final Set<Long> producerIds = new HashSet<>();
        private final Set<String> deleted = new HashSet<>();
        private int leader = -1;
        private int term;
        private int topics;
        private long ids;

        Cluster(long seed) throws IOException {
            this.seed = seed;
            this.random = new Random(seed);
            for (int i = 0; i < REPLICAS; i++) {
                groups[i] = new ScriptedGroup(i, new RecordEntryFactory(wallClock));
                stores[i] = new MemoryStateStore();
                start(i);
            }
        }

        private void start(int i) throws IOException {
            MetadataImage loaded = TestState.image(stores[i], groups[i].self).load();
            publishers[i] = new MetadataPublisher(loaded);
            MetadataDependencies dependencies = new MetadataDependencies(
                    ControllerSettings.DEFAULT,
                    List.of(0, 1, 2),
                    TestState.image(stores[i], groups[i].self),
                    publishers[i],
                    new BrokerLiveness(() -> 0, 1, () -> BrokerCapacity.UNLIMITED),
                    () -> new UUID(seed, ++ids),
                    wallClock,
                    status -> {},
                    new NoReassignment(),
                    new TestRetention().dependencies(new ManualClock()),
                    Runnable::run,
                    reason -> {
                        throw new AssertionError("seed " + seed + ": " + reason);
                    });
            replicas[i] = new MetadataGroup(groups[i], dependencies);
            groups[i].attach(replicas[i].listener());
            groups[i].committed = loaded.version();
        }

        void step() throws IOException {
            int roll = random.nextInt(40);
            if (roll == 0 || leader < 0) {
                elect(random.nextInt(REPLICAS));
            } else if (roll == 1) {
                restart(random.nextInt(REPLICAS));
            } else if (roll <= 3) {
                stores[random.nextInt(REPLICAS)].flush();
            } else if (roll <= 12) {
                commitSome();
            } else if (roll <= 18) {
                follow(random.nextInt(REPLICAS));
            } else {
                // Usually the leader; other replicas reject the command unless they are stale leaders.
                submitCommand(random.nextInt(3) > 0 ? leader : random.nextInt(REPLICAS));
            }
            for (ScriptedGroup group : groups) {
                group.run();
                group.tick(0);
            }
        }

        /** The winner has all committed entries and part of the uncommitted tail. The old leader is not notified. */
        private void elect(int winner) {
            if (winner == leader) {
                return;
            }
            List<Entry> log = new ArrayList<>(committedLog);
            if (leader >= 0) {
                List<Entry> old = groups[leader].log;
                log.addAll(old.subList(
                        committedLog.size(),
                        committedLog.size() + random.nextInt(old.size() - committedLog.size() + 1)));
            }
            int deposed = leader;
            leader = winner;
            term++;
            groups[winner].follow(term, null, log);
            groups[winner].lead(term);
            if (deposed >= 0) {
                groups[deposed].confirmed = false;
            }
            groups[winner].confirmed = true;
        }

        private void commitSome() {
            if (leader < 0) {
                return;
            }
            List<Entry> log = groups[leader].log;
            int upTo = committedLog.size() + random.nextInt(log.size() - committedLog.size() + 1);
            // Raft commits entries of older terms only with one of the current term (paper, figure 8).
            if (upTo <= committedLog.size() || log.get(upTo - 1).term() != term) {
                return;
            }
            committedLog.addAll(log.subList(committedLog.size(), upTo));
            groups[leader].commit(upTo);
        }

        private void follow(int i) {
            if (i == leader || leader < 0) {
                return;
            }
            groups[i].follow(term, groups[leader].self, List.copyOf(committedLog));
            long lag = committedLog.size() - groups[i].committed;
            groups[i].commit(groups[i].committed + (lag == 0 ? 0 : random.nextLong(lag + 1)));
        }

        private void restart(int i) throws IOException {
            if (i == leader) {
                leader = -1;
                groups[i].confirmed = false;
            }
            stores[i] = stores[i].crashed(random.nextInt(20));
            List<Entry> log = List.copyOf(committedLog);
            groups[i] = new ScriptedGroup(i, new RecordEntryFactory(wallClock));
            groups[i].log.addAll(log);
            start(i);
        }

        private void submitCommand(int i) {
            MetadataGroup target = replicas[i];
            String name = "t" + random.nextInt(topics + 1);
            switch (random.nextInt(5)) {
                case 0 -> {
                    var _ = target.submit(
                            new RegisterBroker(new BrokerRegistration(
                                    random.nextInt(REPLICAS),
                                    new UUID(9, 9),
                                    "h:" + random.nextInt(9),
                                    "p",
                                    "",
                                    false)),
                            1);
                }
                case 1 -> {
                    var _ = target.submit(new AllocateProducerIds(random.nextInt(REPLICAS)), 1)
                            .thenAccept(this::takeProducerIds);
                }
                case 2 -> {
                    deleted.add(name);
                    var _ = target.submit(new DeleteTopic(name), 1);
                }
                case 3 -> {
                    var _ = target.submit(new AddPartitions(name, 1 + random.nextInt(6)), 1);
                }
                default -> {
                    String fresh = "t" + topics++;
                    int partitions = 1 + random.nextInt(3);
                    created.add(new Submission(
                            fresh, target.submit(new CreateTopic(fresh, partitions, 1, Map.of(), false), 1)));
                }
            }
        }

        private void takeProducerIds(CommandReply given) {
            CommandResult.ProducerIds block = (CommandResult.ProducerIds) given.result();
            assertTrue(producerIds.add(block.firstProducerId()), "seed " + seed + ": producer ids allocated twice");
        }

        void settle() {
            leader = -1;
            elect(random.nextInt(REPLICAS));
            groups[leader].run();
            List<Entry> log = groups[leader].log;
            committedLog.addAll(log.subList(committedLog.size(), log.size()));
            groups[leader].commit(log.size());
            for (int i = 0; i < REPLICAS; i++) {
                if (i != leader) {
                    groups[i].follow(term, groups[leader].self, List.copyOf(committedLog));
                    groups[i].commit(committedLog.size());
                }
                groups[i].run();
            }
        }

        void check() throws IOException {
            MetadataImage image = publishers[leader].image();
            for (int i = 0; i < REPLICAS; i++) {
                assertEquals(image, publishers[i].image(), "seed " + seed + ": replica " + i);
                assertEquals(
                        image, TestState.image(stores[i], groups[i].self).load(), "seed " + seed + ": stored " + i);
            }
            int acknowledged = 0;
            for (Submission target : created) {
                if (!target.reply().isDone()) {
                    continue;
                }
                boolean exists = image.topic(target.topic()) != null;
                if (!target.reply().isCompletedExceptionally()) {
                    acknowledged++;
                    assertTrue(
                            exists || deleted.contains(target.topic()),
                            "seed " + seed + ": " + target.topic() + " was acknowledged and is gone");
                } else if (isDefinite(target)) {
                    assertFalse(exists, "seed " + seed + ": " + target.topic() + " was definitely rejected but exists");
                }
            }
            assertTrue(acknowledged > 0, "seed " + seed + " acknowledged nothing, so the test is vacuous");
        }

        private static boolean isDefinite(Submission target) {
            return target.reply().exceptionNow() instanceof FailureException error
                    && error.failure().definitelyNotWritten();
        }
    }
}
