package dev.balsa.testkit.fault;

import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.cli.local.BrokerProcess;
import dev.balsa.proto.fault.v1alpha1.DropMessages;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.Pause;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.Brokers;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.cluster.Topology;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Evidence;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Kills, pauses, isolates and heals brokers, and records that in the evidence. Blocking and thread-safe. */
public final class BrokerFaults {
    private static final long LEASE_MS = 3_600_000;

    private final Brokers brokers;
    private final BrokerRpc rpc;
    private final Topology topology;
    private final Evidence evidence;

    public BrokerFaults(Brokers brokers, BrokerRpc rpc, Topology topology, Evidence evidence) {
        this.brokers = brokers;
        this.rpc = rpc;
        this.topology = topology;
        this.evidence = evidence;
    }

    public void kill(int broker) {
        require(broker, "kill", Brokers.State.RUNNING, Brokers.State.PAUSED);
        evidence.onFault("kill of broker " + broker, true);
        brokers.kill(broker);
    }

    public void stop(int broker) {
        require(broker, "stop", Brokers.State.RUNNING);
        evidence.onFault("stop of broker " + broker, true);
        brokers.stop(broker);
    }

    /** Returns once the broker serves requests. */
    public void start(int broker) {
        require(broker, "start", Brokers.State.DOWN);
        brokers.start(broker);
        topology.awaitStarted(broker);
        evidence.onRecovery("broker " + broker + " has started");
    }

    /** Freezes the broker. Its connections stay open. */
    public void pause(int broker) {
        require(broker, "pause", Brokers.State.RUNNING);
        evidence.onFault("pause of broker " + broker, true);
        if (!signal(broker, "STOP")) {
            inject(broker, Fault.newBuilder().setPause(Pause.getDefaultInstance()));
        }
        brokers.setPaused(broker, true);
    }

    public void resume(int broker) {
        require(broker, "resume", Brokers.State.PAUSED);
        if (!signal(broker, "CONT")) {
            heal(broker, List.of());
        }
        brokers.setPaused(broker, false);
        evidence.onRecovery("broker " + broker + " has resumed");
    }

    /** Stops and starts each broker in turn, and waits for full replication after each. */
    public void rollingRestart() {
        brokers.ids().forEach(broker -> require(broker, "restart", Brokers.State.RUNNING));
        for (int broker : brokers.ids()) {
            stop(broker);
            start(broker);
            topology.awaitHealthy();
        }
    }

    /**
     * Drops the outgoing Raft messages of the leader that a write goes to, until the other replicas have elected a new
     * one. Whatever the old leader appends meanwhile is lost.
     *
     * @param onIsolated called when the request should continue
     * @return false if the topic does not exist yet, so that the request cannot be acknowledged this way
     */
    boolean loseUnreplicated(Batch write, Runnable onIsolated) {
        String topic = write.topic();
        int partition = write.partition();
        if (topology.findTopic(topic)
                .filter(found -> partition >= 0 && partition < found.getPartitionsCount())
                .isEmpty()) {
            return false;
        }
        LeaderHint leader = topology.leader(topic, partition);
        List<Integer> others =
                new ArrayList<>(topology.partition(topic, partition).getReplicasList());
        int majority = others.size() / 2 + 1;
        others.removeIf(broker -> broker == leader.getLeaderId() || brokers.state(broker) != Brokers.State.RUNNING);
        if (others.size() < majority) {
            throw ControlException.conflict(topic + "-" + partition + " cannot elect a leader without broker "
                    + leader.getLeaderId() + "; give it three replicas, and keep their brokers running");
        }
        long lease = inject(
                leader.getLeaderId(),
                Fault.newBuilder()
                        .setDropMessages(DropMessages.newBuilder().setDirection(DropMessages.Direction.DIRECTION_OUT)));
        try {
            onIsolated.run();
            Polling.await(
                    BrokerRpc.TIMEOUT,
                    () -> others.stream()
                            .allMatch(broker -> topology.leaderAt(broker, topic, partition)
                                    .filter(next -> next.getLeaderEpoch() > leader.getLeaderEpoch()
                                            && others.contains(next.getLeaderId()))
                                    .isPresent()),
                    () -> topic + "-" + partition + " has no new leader");
        } finally {
            if (brokers.state(leader.getLeaderId()) == Brokers.State.RUNNING) {
                heal(leader.getLeaderId(), List.of(lease));
            }
        }
        evidence.onRecovery("broker " + topology.leader(topic, partition).getLeaderId() + " has replaced broker "
                + leader.getLeaderId() + " as leader of " + topic + "-" + partition);
        return true;
    }

    /**
     * Ends the faults of every broker, whatever has happened to the others, then starts those that are down. If there
     * was anything to heal, waits until all replicas are in sync.
     */
    public void healAll() {
        AtomicBoolean wasDisturbed = new AtomicBoolean();
        Polling.onAll(brokers.ids(), broker -> {
            if (brokers.state(broker) == Brokers.State.PAUSED) {
                wasDisturbed.set(true);
                resume(broker);
            }
            // A broker may be exiting, because of an injected fault or a signal from the test.
            Polling.await(
                    BrokerRpc.TIMEOUT,
                    () -> brokers.state(broker) == Brokers.State.DOWN
                            || rpc.tryOn(
                                            broker,
                                            FaultServiceGrpc.getHealFaultsMethod(),
                                            HealFaultsRequest.getDefaultInstance())
                                    .map(healed -> {
                                        wasDisturbed.compareAndSet(false, healed.getHealedIdsCount() > 0);
                                        return true;
                                    })
                                    .orElse(false),
                    () -> "broker " + broker + " does not respond; kill it, then heal again");
            if (brokers.state(broker) == Brokers.State.DOWN) {
                wasDisturbed.set(true);
                brokers.start(broker);
            }
        });
        if (wasDisturbed.get()) {
            topology.awaitHealthy();
            evidence.onRecovery("all brokers are healthy");
        }
    }

    private long inject(int broker, Fault.Builder fault) {
        return rpc.on(
                        broker,
                        FaultServiceGrpc.getInjectFaultMethod(),
                        InjectFaultRequest.newBuilder()
                                .setFault(fault)
                                .setLeaseMs(LEASE_MS)
                                .build())
                .getFault()
                .getId();
    }

    private void heal(int broker, List<Long> ids) {
        var _ = rpc.on(
                broker,
                FaultServiceGrpc.getHealFaultsMethod(),
                HealFaultsRequest.newBuilder().addAllIds(ids).build());
    }

    /** Returns false if the broker has no process of its own. */
    private boolean signal(int broker, String name) {
        Optional<ProcessHandle> process = brokers.process(broker);
        try {
            if (process.isPresent()) {
                BrokerProcess.signal(process.get(), name);
            }
        } catch (IOException e) {
            throw ControlException.conflict("broker " + broker + ": " + e.getMessage());
        }
        return process.isPresent();
    }

    private void require(int broker, String verb, Brokers.State... allowed) {
        Brokers.State state = brokers.state(broker);
        if (!List.of(allowed).contains(state)) {
            throw ControlException.conflict("cannot " + verb + " broker " + broker + ", which is "
                    + Arguments.nameOf(state) + "; name another broker, or heal the cluster first");
        }
    }
}
