package dev.balsa.raft.golden;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.liveness.Permits;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Interprets the commands of a trace file.
 *
 * <pre>
 * nodes 3 learners 4 observers 5 [set NAME=N ...]  creates the group; blank nodes have no configuration
 * sessions                       directly after nodes: the group uses liveness sessions
 * disk N term=T vote=V commit=C [1@1 a, 2@2 b]  replaces a node's disk and restarts it
 * tick N|* [TIMES]               time passes on one node or all
 * run N|* TIMES                  ticks and stabilizes after each
 * traffic TIMES                  runs all nodes, and only counts the messages of each link and kind
 * await N                        runs all nodes until this one changes its role, and prints how long that took
 * campaign N                     ticks a node until it is no longer a follower
 * elect N                        campaigns and stabilizes, printing only the result
 * propose N a b*100              proposes entries, {@code *} gives the size; tokens count from 1
 * transfer N [PEER]              transfers leadership; change N CONFIGURATION proposes a membership,
 *                                written as in the output; read-index N asks for a linearizable read
 * peers N                        prints the leader's peer progress
 * persist N|* [TIMES]            completes the oldest in-flight writes (default: all)
 * fail-persist N                 the disk fails
 * health N STATE                 reports a disk state such as FULL+progress; disk-busy N reports large writes
 * stall N|*, resume N|*          only the command persist completes the writes of a stalled disk
 * readers N on|off               a follower begins or ceases to serve reads
 * client N, permit N             a client asks for the group; prints whether the node has a permit
 * pause N                        the event loop notices that it was paused
 * deliver A->B|* [TIMES]         delivers the oldest messages (default: all)
 * drop A->B|* [TIMES]            drops them
 * keep A->B NAME, replay A->B NAME   saves a copy of the oldest message; delivers the copy
 * send A->B MESSAGE [log=ID]     delivers a hand-written message in the output format
 * cut A->B ..., isolate N, heal  from here on messages on these links are lost
 * lose KIND ...                  from here on messages of these kinds are lost, until heal
 * unreachable N PEER, refused N PEER, resign N
 * stored N INDEX                 entries up to there are in segments
 * read N [empty]                 completes the oldest segment read
 * log-start N INDEX              storage removes entries up to there
 * snapshot N INDEX TEXT          sets the application state as of that index
 * read-snapshot N [none]         completes the oldest snapshot read
 * stage N                        stages the oldest snapshot chunk
 * crash N, restart N             a crash loses in-flight writes
 * begin N, end N                 the steps between are one iteration
 * stabilize                      delivers and persists until nothing is left to do
 * status [N], log N
 * timer N|*                      prints the ticks until the next one that is due
 * view N|*                       prints what the host can ask beyond the status
 * quietly COMMAND                without output
 * </pre>
 */
final class TraceCommands {
    private static final int MAX_ROUNDS = 10_000;

    private final Map<Integer, TraceNode> nodes = new TreeMap<>();
    private final TraceNetwork network = new TraceNetwork();
    private final Set<TraceNode> stalled = new HashSet<>();
    private List<String> output = new ArrayList<>();
    private RaftSettings settings = TestSettings.SMALL;
    private long lastToken;

    List<String> run(String line) {
        output = new ArrayList<>();
        if (line.startsWith("quietly ")) {
            command(line.substring("quietly ".length()).strip());
            return List.of();
        }
        command(line);
        return output;
    }

    private void command(String line) {
        String[] words = line.split("\\s+", -1);
        switch (words[0]) {
            case "nodes" -> createNodes(line.substring("nodes".length()));
            case "disk" -> replaceDisk(words, line);
            case "tick" -> repeat(words, 2, 1, () -> stepAll(words[1], new Input.Tick()));
            case "run" -> repeat(words, 2, 1, () -> runOnce(words[1]));
            case "sessions" -> nodes.values().forEach(TraceNode::useSessions);
            case "traffic" -> countTraffic(Integer.parseInt(words[1]));
            case "await" -> awaitNewRole(node(words[1]));
            case "health" -> node(words[1]).step(new Input.DiskChanged(TraceText.parseDisk(words[2])));
            case "stall" -> stalled.addAll(selected(words[1]));
            case "resume" -> selected(words[1]).forEach(stalled::remove);
            case "disk-busy" -> node(words[1]).step(new Input.DiskBusy());
            case "readers" -> node(words[1]).step(new Input.ReadersChanged(words[2].equals("on")));
            case "pause" -> node(words[1]).onPause();
            case "lose" -> Arrays.stream(words).skip(1).forEach(network::lose);
            case "timer" -> selected(words[1]).forEach(this::printTimer);
            case "view" -> selected(words[1]).forEach(this::printView);
            case "campaign" -> campaign(node(words[1]));
            case "elect" -> elect(node(words[1]));
            case "propose" -> propose(node(words[1]), words);
            case "transfer" ->
                node(words[1]).step(new Input.Transfer(++lastToken, words.length > 2 ? replica(words[2]) : null));
            case "change" ->
                node(words[1])
                        .step(new Input.ChangeMembership(
                                ++lastToken, TraceText.parseConfiguration(line.split("\\s+", 3)[2])));
            case "read-index" -> node(words[1]).step(new Input.ReadIndex(++lastToken));
            case "peers" -> printPeers(node(words[1]));
            case "persist" -> persist(words);
            case "fail-persist" -> node(words[1]).step(new Input.PersistFailed("disk error"));
            case "deliver", "drop" -> transport(words);
            case "keep" -> keep(words);
            case "replay" -> deliver(TraceNetwork.Link.parse(words[1]), network.kept(words[2]));
            case "send" -> send(TraceNetwork.Link.parse(words[1]), line.split("\\s+", 3)[2]);
            case "client" -> node(words[1]).liveness().onClientWaiting();
            case "permit" ->
                output.add(words[1] + " " + Permits.describe(node(words[1]).liveness()));
            case "cut" ->
                Arrays.stream(words).skip(1).map(TraceNetwork.Link::parse).forEach(network::cut);
            case "isolate" -> isolate(node(words[1]));
            case "heal" -> network.heal();
            case "unreachable" -> node(words[1]).step(new Input.PeerUnreachable(node(words[2]).self));
            case "refused" -> node(words[1]).step(new Input.ConnectionRefused(node(words[2]).self));
            case "resign" -> node(words[1]).step(new Input.Resign());
            case "stored" -> stored(node(words[1]), Long.parseLong(words[2]));
            case "read" -> read(node(words[1]), words.length > 2);
            case "log-start" ->
                node(words[1])
                        .step(new Input.LogStartAdvanced(node(words[1]).disk.startAfter(Long.parseLong(words[2]))));
            case "snapshot" -> node(words[1]).snapshots.replace(Long.parseLong(words[2]), words[3]);
            case "read-snapshot" -> node(words[1]).step(node(words[1]).snapshots.completeRead(words.length > 2));
            case "stage" -> node(words[1]).step(node(words[1]).snapshots.stage());
            case "crash" -> node(words[1]).crash();
            case "restart" -> restart(node(words[1]));
            case "begin" -> node(words[1]).openIteration();
            case "end" -> node(words[1]).closeIteration();
            case "stabilize" -> stabilize();
            case "status" -> selected(words.length > 1 ? words[1] : "*").forEach(this::printStatus);
            case "log" -> printLog(node(words[1]));
            default -> throw new IllegalArgumentException("no such command: " + words[0]);
        }
    }

    // ---- node setup ---------------------------------------------------------------------------------------------

    private void createNodes(String text) {
        String[] parts = text.split("\\s+set\\s+", -1);
        if (parts.length > 1) {
            settings = TestSettings.with(settings, parts[1]);
        }
        String[] sections = (" voters" + parts[0]).split("\\s+(?=[a-z])", -1);
        List<ReplicaId> voters = new ArrayList<>();
        List<ReplicaId> learners = new ArrayList<>();
        List<ReplicaId> observers = new ArrayList<>();
        List<ReplicaId> blank = new ArrayList<>();
        for (String section : sections) {
            String[] words = section.strip().split("\\s+", -1);
            switch (words[0]) {
                case "voters" -> {
                    for (int i = 1; i <= Integer.parseInt(words[1]); i++) {
                        voters.add(TraceText.replica(i));
                    }
                }
                case "learners" -> addTo(learners, words);
                case "observers" -> addTo(observers, words);
                case "blank" -> addTo(blank, words);
                case "" -> {}
                default -> throw new IllegalArgumentException("no such kind of node: " + words[0]);
            }
        }
        Configuration configuration = new Configuration(voters, learners);
        voters.forEach(replica -> createNode(replica, configuration));
        learners.forEach(replica -> createNode(replica, configuration));
        observers.forEach(replica -> createNode(replica, configuration));
        blank.forEach(replica -> createNode(replica, Configuration.EMPTY));
    }

    private static void addTo(List<ReplicaId> replicas, String[] words) {
        Arrays.stream(words)
                .skip(1)
                .map(Integer::parseInt)
                .map(TraceText::replica)
                .forEach(replicas::add);
    }

    private void createNode(ReplicaId replica, Configuration configuration) {
        nodes.put(
                replica.brokerId(),
                new TraceNode(
                        replica,
                        configuration,
                        settings,
                        network,
                        new TraceNode.FixedTimeouts(replica.brokerId() - 1),
                        what -> output.add(what)));
    }

    private void replaceDisk(String[] words, String line) {
        TraceNode node = node(words[1]);
        int term = 0;
        ReplicaId vote = null;
        long commit = 0;
        for (String word : words) {
            if (word.startsWith("term=")) {
                term = Integer.parseInt(word.substring(5));
            } else if (word.startsWith("vote=")) {
                vote = TraceText.replica(Integer.parseInt(word.substring(5)));
            } else if (word.startsWith("commit=")) {
                commit = Long.parseLong(word.substring(7));
            }
        }
        List<Entry> entries = TraceText.parseEntries(line.substring(line.indexOf('[')));
        node.crash();
        node.disk.replace(new HardState(term, vote), entries, commit);
        node.restart(settings);
        printStatus(node);
    }

    private void restart(TraceNode node) {
        node.restart(settings);
        printStatus(node);
    }

    // ---- steps --------------------------------------------------------------------------------------------------

    private void campaign(TraceNode node) {
        for (int i = 0; node.status().role() == Role.FOLLOWER; i++) {
            check(i < MAX_ROUNDS, "node does not campaign");
            node.step(new Input.Tick());
        }
    }

    private void runOnce(String selector) {
        stepAll(selector, new Input.Tick());
        stabilize();
    }

    private void countTraffic(int ticks) {
        List<String> before = output;
        output = new ArrayList<>();
        for (int i = 0; i < ticks; i++) {
            runOnce("*");
        }
        Map<String, Integer> counts = new TreeMap<>();
        for (String line : output) {
            String[] words = line.split(" ", 5);
            if (words[1].equals("->")) {
                counts.merge(words[0] + " -> " + words[2] + " " + words[3], 1, Integer::sum);
            }
        }
        output = before;
        counts.forEach((messages, count) -> output.add(messages + " x" + count));
    }

    private void awaitNewRole(TraceNode node) {
        List<String> before = output;
        output = new ArrayList<>();
        Role role = node.status().role();
        int ticks = 0;
        while (node.status().role() == role) {
            check(ticks++ < MAX_ROUNDS, "the node keeps its role");
            stabilize();
            stepAll("*", new Input.Tick());
        }
        output = before;
        output.add(node.self.brokerId() + " is " + node.status().role() + " after " + ticks + " ticks");
    }

    private void elect(TraceNode node) {
        List<String> before = output;
        output = new ArrayList<>();
        campaign(node);
        stabilize();
        output = before;
        RaftStatus status = node.status();
        output.add(node.self.brokerId() + " is " + status.role() + " term=" + status.term() + " last="
                + status.lastIndex() + "@" + status.lastTerm() + " commit=" + status.commitIndex());
    }

    private void propose(TraceNode node, String[] words) {
        List<TraceEntries.Text> proposals =
                Arrays.stream(words).skip(2).map(TraceEntries.Text::new).toList();
        node.step(new Input.Propose(++lastToken, proposals));
    }

    private void persist(String[] words) {
        for (TraceNode node : selected(words[1])) {
            int times = words.length > 2 ? Integer.parseInt(words[2]) : Integer.MAX_VALUE;
            for (int i = 0; i < times && node.disk.isBusy(); i++) {
                node.persistOne();
            }
        }
    }

    private void stored(TraceNode node, long index) {
        node.disk.stored(index);
        node.step(new Input.Stored(index, Long.MAX_VALUE));
    }

    private void read(TraceNode node, boolean isEmpty) {
        Effects.Read read = node.reads.removeFirst();
        List<Entry> entries = isEmpty ? List.of() : node.disk.read(read.fromIndex(), read.maxBytes());
        node.step(new Input.EntriesRead(read.forPeer(), read.session(), read.fromIndex(), entries));
    }

    private void stepAll(String selector, Input input) {
        selected(selector).forEach(node -> node.step(input));
    }

    // ---- network ------------------------------------------------------------------------------------------------

    private void transport(String[] words) {
        int times = words.length > 2 ? Integer.parseInt(words[2]) : MAX_ROUNDS;
        for (int i = 0; i < times; i++) {
            TraceNetwork.Link link = words[1].equals("*") ? network.busy() : TraceNetwork.Link.parse(words[1]);
            if (link == null || network.queue(link).isEmpty()) {
                return;
            }
            RaftMessage message = network.queue(link).remove();
            if (words[0].equals("deliver")) {
                deliver(link, message);
            }
        }
    }

    private void keep(String[] words) {
        Deque<RaftMessage> queue = network.queue(TraceNetwork.Link.parse(words[1]));
        network.keep(words[2], queue.element());
    }

    private void deliver(TraceNetwork.Link link, RaftMessage message) {
        TraceNode to = Objects.requireNonNull(nodes.get(link.to().brokerId()));
        to.step(new Input.Received(link.from(), message));
    }

    private void send(TraceNetwork.Link link, String text) {
        String[] parts = text.split(" log=", 2);
        long logId = parts.length > 1 ? Long.parseLong(parts[1]) : Configuration.INITIAL_LOG_ID;
        Objects.requireNonNull(nodes.get(link.to().brokerId()))
                .step(new Input.Received(link.from(), logId, TraceMessageParser.parse(parts[0])));
    }

    private void isolate(TraceNode node) {
        for (TraceNode other : nodes.values()) {
            network.cut(new TraceNetwork.Link(node.self, other.self));
            network.cut(new TraceNetwork.Link(other.self, node.self));
        }
    }

    private void stabilize() {
        for (int i = 0; i < MAX_ROUNDS; i++) {
            TraceNetwork.Link link = network.busy();
            if (link != null) {
                deliver(link, network.queue(link).remove());
                continue;
            }
            TraceNode busy = nodes.values().stream()
                    .filter(node -> node.isBusy() && !stalled.contains(node))
                    .findFirst()
                    .orElse(null);
            if (busy == null) {
                return;
            }
            busy.workOne();
        }
        throw new IllegalStateException("the group does not become idle");
    }

    // ---- output -------------------------------------------------------------------------------------------------

    private void printStatus(TraceNode node) {
        if (node.isDown()) {
            output.add(node.self.brokerId() + " is down");
            return;
        }
        RaftStatus status = node.status();
        String leading = status.role() == Role.LEADER
                ? " quorum-tick=" + status.quorumTick() + "/" + status.tick() + " committed-in-term="
                        + status.committedInTerm()
                : "";
        output.add(node.self.brokerId() + " " + status.role() + " term=" + status.term() + " vote="
                + TraceText.node(status.votedFor()) + " leader=" + TraceText.node(status.leader()) + " last="
                + status.lastIndex() + "@" + status.lastTerm() + " durable=" + status.durableIndex() + " commit="
                + status.commitIndex() + leading);
    }

    private void printTimer(TraceNode node) {
        RaftCore core = node.core();
        String timer =
                core.dueTick() == RaftCore.NEVER ? "has no timer" : "is due in " + (core.dueTick() - core.tick());
        output.add(node.self.brokerId() + " " + timer + (core.isQuiescent() ? ", quiescent" : ""));
    }

    private void printView(TraceNode node) {
        RaftCore core = node.core();
        String leading = core.role() == Role.LEADER
                ? " in-sync=" + core.inSyncVoters(core.commitIndex()) + "/" + core.voterCount() + " out-of-sync="
                        + core.outOfSyncBrokers(core.commitIndex()) + " elected-for="
                        + node.status().campaignReason()
                : " following-tick=" + core.followingTick() + "/" + core.tick();
        output.add(node.self.brokerId() + " committed=" + core.lastCommitted() + " known-commit="
                + core.leaderCommitIndex() + leading
                + (core.pinnedIndex() == Long.MAX_VALUE ? "" : " pinned=" + core.pinnedIndex()));
    }

    private void printPeers(TraceNode node) {
        for (PeerStatus peer : node.core().peers()) {
            output.add(node.self.brokerId() + " knows " + TraceText.node(peer.replica()) + " " + peer.memberType()
                    + " match=" + peer.matchIndex() + " silent=" + peer.ticksSinceContact()
                    + (peer.isCaughtUp() ? " caught-up" : "")
                    + (peer.isInstallingSnapshot() ? " installing-snapshot" : "")
                    + (peer.mayLead() ? "" : " unfit-to-lead"));
        }
    }

    private void printLog(TraceNode node) {
        RaftStatus status = node.status();
        long first = node.firstIndexInMemory();
        output.add(node.self.brokerId() + " memory "
                + TraceText.entries(node.core().entries(first, status.lastIndex())));
        HardState state = node.disk.hardState();
        output.add(node.self.brokerId() + " disk term=" + state.term() + " vote=" + TraceText.node(state.votedFor())
                + " " + TraceText.entries(node.disk.log()));
        output.add(node.self.brokerId() + " " + TraceText.configuration(status.configuration()));
        if (status.baseIndex() > 0) {
            output.add(node.self.brokerId() + " begins after "
                    + TraceText.snapshot(node.core().base()) + ", state \"" + node.snapshots.state() + "\"");
        }
    }

    // ---- argument parsing ---------------------------------------------------------------------------------------

    private List<TraceNode> selected(String selector) {
        return selector.equals("*") ? List.copyOf(nodes.values()) : List.of(node(selector));
    }

    private static ReplicaId replica(String selector) {
        return TraceText.replica(Integer.parseInt(selector));
    }

    private TraceNode node(String selector) {
        return Objects.requireNonNull(nodes.get(Integer.parseInt(selector)), () -> "no node " + selector);
    }

    private static void repeat(String[] words, int at, int otherwise, Runnable action) {
        int times = words.length > at ? Integer.parseInt(words[at]) : otherwise;
        for (int i = 0; i < times; i++) {
            action.run();
        }
    }

    private static void check(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(message);
        }
    }
}
