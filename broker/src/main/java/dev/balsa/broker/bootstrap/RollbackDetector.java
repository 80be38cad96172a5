package dev.balsa.broker.bootstrap;

import dev.balsa.broker.bootstrap.BranchChecker.Verdict;
import dev.balsa.broker.bootstrap.ProbeSchedule.Detail;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.peer.VerifiedDirectories;
import dev.balsa.broker.peer.transport.PeerAdmission;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.io.DiskFull;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges directory lineages with the other members of the cluster. It decides when this node may start its replicas,
 * which peers may open Raft connections, and whether this node has to give up its identity.
 */
public final class RollbackDetector implements Discovery, PeerAdmission, VerifiedDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackDetector.class);
    private static final int FLUSH_INTERVAL_MS = 250;

    private static final int LAST_RETRIES_MS = 750;
    /** Exceeds the time between two probes of an address that alternates with one that times out. */
    private static final int FOREIGN_MS = 6_000;

    /** Exceeds the time between two probes of a witness that has not decided yet. */
    private static final int WITNESS_MS = 2_000;

    /** The detector's view of the rest of the node. */
    public interface Host {
        /** Returns the addresses at which peers were last reached, or else those of {@link #listedAddresses}. */
        Map<Integer, Endpoint> addresses();

        /** Returns the peer addresses from configuration and metadata. */
        Map<Integer, Endpoint> listedAddresses();

        /** Returns the voters of every Raft group that has a log on this node. */
        Collection<List<ReplicaId>> voterSets();

        /**
         * Returns those of {@link #voterSets} that belong to the metadata log. While the controllers change, they
         * differ from the controllers that the metadata names.
         */
        Collection<List<ReplicaId>> controllerVoterSets();

        /** Returns the latest metadata that this node has. */
        MetadataImage image();

        /** Opens or closes the Raft connections with a peer. */
        void admissionChanged(int nodeId, boolean admitted);
    }

    private record Contact(String incarnation, String endpoint, long heardMs) {}

    private record ForeignNode(String description, long heardMs) {}

    /** @param incarnation empty if a third node reported the address */
    private record Announcement(String endpoint, String incarnation) {}

    /** @param restored the incarnation of which that node remembers a lost state */
    private record Witness(int nodeId, String restored) {}

    private final NodeState self;
    private final LineageStore store;
    private final Prober prober;
    private final Host host;
    private final BranchChecker branches;
    private final ProbeSchedule schedule;
    private final long checkUntilMs;
    private final long retryMs;
    private final Map<Integer, Long> failingSinceMs = new TreeMap<>();
    private final Map<Integer, DirectoryLineage> admitted = new ConcurrentSkipListMap<>();
    private final Map<Integer, Contact> contacts = new TreeMap<>();
    private final Map<Integer, Announcement> announced = new TreeMap<>();
    private final Map<Integer, ForeignNode> foreign = new TreeMap<>();

    /** When each witness against this directory was last heard, by node id. */
    private final Map<Integer, Long> ownWitnessHeardMs = new TreeMap<>();

    private final Set<Integer> checked = new TreeSet<>();
    private final Set<Integer> reportingDuplicate = new TreeSet<>();
    private final Set<Witness> witnesses = new HashSet<>();
    private final Set<String> loggedRollbacks = new TreeSet<>();
    private volatile List<String> doubts = List.of();
    private long flushDueMs;
    private boolean running;
    private boolean reportedDecommissioned;
    private @Nullable Eviction eviction;

    /** @param checkTimeoutMs how long to retry unreachable peers before starting without them */
    public RollbackDetector(NodeState self, LineageStore store, Prober prober, Host host, long checkTimeoutMs) {
        this.self = self;
        this.store = store;
        this.prober = prober;
        this.host = host;
        this.branches = new BranchChecker(store, host::listedAddresses);
        this.schedule = new ProbeSchedule(self.getNodeId(), store, host::voterSets);
        prober.setBrokerRunning(false);
        this.retryMs = Math.min(LAST_RETRIES_MS, checkTimeoutMs);
        this.checkUntilMs = prober.nowMs() + checkTimeoutMs - retryMs;
        store.peers()
                .forEach(peer ->
                        announced.put(peer.getNodeId(), new Announcement(peer.getEndpoint(), peer.getIncarnation())));
    }

    /** Returns whether this node's data directory was decommissioned, according to its own metadata or to a peer. */
    public boolean isDecommissioned() {
        return reportedDecommissioned || isDecommissioned(self.getNodeId(), self.getIncarnation());
    }

    private boolean isDecommissioned(int nodeId, String incarnation) {
        MetadataImage image = host.image();
        return incarnation.isEmpty()
                ? image.isDecommissioned(nodeId)
                : image.membership().decommissioned().stream()
                        .anyMatch(gone -> gone.brokerId() == nodeId
                                && gone.incarnation().toString().equals(incarnation));
    }

    /** Returns the decision to quarantine this node's data, if there is one. */
    public Optional<Eviction> eviction() {
        return Optional.ofNullable(eviction);
    }

    /** Returns whether this directory was rolled back while another one runs under its node id. */
    public boolean isSupersededCopy() {
        return eviction != null && eviction.cause() == Eviction.Cause.ROLLED_BACK && !reportingDuplicate.isEmpty();
    }

    /** Describes each ignored peer that may be a copy, unless its original is known to run. Any thread. */
    public List<String> doubts() {
        return doubts;
    }

    @Override
    public boolean isAdmitted(int nodeId, long startId) {
        DirectoryLineage peer = admitted.get(nodeId);
        return peer != null && LineageRelation.lastStart(peer).getId() == startId;
    }

    @Override
    public boolean isFenced(ReplicaId directory) {
        return store.fenced().containsKey(directory.incarnation().toString());
    }

    /** Returns the random id of this start. Any thread. */
    public long startId() {
        return LineageRelation.lastStart(store.own()).getId();
    }

    /**
     * Returns whether every peer has responded or is unreachable. A majority is not enough: one peer may be the only
     * witness.
     */
    public boolean mayStart() {
        return eviction == null
                && reportingDuplicate.isEmpty()
                && checked.containsAll(targets().keySet());
    }

    /** Describes why the node may not start yet. */
    public String status() {
        if (!reportingDuplicate.isEmpty()) {
            return "node.id=" + self.getNodeId() + " is in use by another running node according to nodes "
                    + reportingDuplicate + "; waiting until that node stops";
        }
        NavigableMap<Integer, List<String>> missing = targets();
        missing.keySet().removeAll(checked);
        return "Waiting for nodes " + missing + " to confirm that the data directory is current";
    }

    /** Begins to admit peers, once the replicas run. */
    public void started() {
        running = true;
        prober.setBrokerRunning(true);
        targets().keySet().forEach(prober::probeNow);
    }

    /** Persists the positions of peers when due, and disconnects fenced and decommissioned peers. */
    public void maintain() throws IOException {
        revokeIf(peer -> store.fenced().containsKey(peer.getIncarnation())
                || isDecommissioned(peer.getNodeId(), peer.getIncarnation()));
        schedule.refresh(prober.nowMs(), admitted.keySet());
        if (prober.nowMs() >= flushDueMs) {
            flushDueMs = prober.nowMs() + FLUSH_INTERVAL_MS;
            flush();
            foreign.values().removeIf(node -> prober.nowMs() - node.heardMs() > FOREIGN_MS);
            doubts = foreign.entrySet().stream()
                    .filter(node -> recentContact(node.getKey()) == null)
                    .map(node -> node.getValue().description())
                    .toList();
        }
    }

    @Override
    public NavigableMap<Integer, List<String>> targets() {
        NavigableMap<Integer, List<String>> targets = new TreeMap<>();
        host.addresses().forEach((id, address) -> targets.put(id, List.of(address.toString())));
        announced
                .entrySet()
                .removeIf(one -> isDecommissioned(one.getKey(), one.getValue().incarnation()));
        announced.forEach((id, announcement) -> targets.merge(
                id,
                List.of(announcement.endpoint()),
                (known, heard) -> known.equals(heard) ? known : List.of(known.getFirst(), heard.getFirst())));
        targets.remove(self.getNodeId());
        return targets;
    }

    @Override
    public NodeState request(int nodeId) {
        return state(nodeId, schedule.next(nodeId, admitted.containsKey(nodeId), prober.nowMs()))
                .build();
    }

    @Override
    public int minIntervalMs(int nodeId) {
        return admitted.containsKey(nodeId) ? schedule.minIntervalMs(nodeId) : 0;
    }

    @Override
    public Optional<String> checkSender(NodeState response) {
        return verify(response, true) instanceof Verdict.Foreign(String reason)
                ? Optional.of(reason)
                : Optional.empty();
    }

    @Override
    public void onResponse(NodeState request, NodeState response) throws IOException {
        int id = response.getNodeId();
        checked.add(id);
        reportingDuplicate.remove(id);
        if (!(verify(response, true) instanceof Verdict.Verified) || !exchangeFences(response)) {
            return;
        }
        reportedDecommissioned |= response.getDecommissioned()
                && store.relation(response.getLineage()) instanceof LineageRelation.Continues;
        if (response.getIdInUse()) {
            reportingDuplicate.add(id);
        }
        Contact before = contacts.get(id);
        receive(response, request);
        @SuppressWarnings("ReferenceEquality") // Only accept() replaces the contact.
        boolean isAccepted = contacts.get(id) != before;
        schedule.onResponse(request, response, isAccepted);
    }

    @Override
    public void onFailure(int nodeId, ProbeFailure failure) {
        reportingDuplicate.remove(nodeId);
        if (prober.nowMs() >= checkUntilMs) {
            // One error proves little: a starting peer drops its connections when its broker takes over the port.
            long failingMs = prober.nowMs() - failingSinceMs.computeIfAbsent(nodeId, _ -> prober.nowMs());
            if (failure == ProbeFailure.TIMEOUT || failingMs >= retryMs) {
                checked.add(nodeId);
            }
        }
    }

    @Override
    public NodeState onRequest(NodeState request) throws IOException {
        Contact before = contacts.get(request.getNodeId());
        Verdict verdict = verify(request, false);
        boolean isCompared = verdict instanceof Verdict.Verified && exchangeFences(request) && !isDuplicate(request);
        List<String> abandoned = isCompared ? receive(request, null) : List.of();
        if (!Objects.equals(before, contacts.get(request.getNodeId()))) {
            prober.onProbedBy(request.getNodeId());
        }
        if (isCompared && !request.getRunning()) {
            prober.onPeerStarting(request.getNodeId());
        }
        Detail detail = request.getComplete() ? Detail.COMPLETE : request.getBrief() ? Detail.BRIEF : Detail.PAIR;
        return state(request.getNodeId(), detail)
                .addAllAbandonedBranches(abandoned)
                .setDeferred(!isCompared && !(verdict instanceof Verdict.Foreign))
                .setIdInUse(isDuplicate(request))
                .setDecommissioned(isDecommissioned(request.getNodeId(), request.getIncarnation()))
                .build();
    }

    @Override
    public PeerHello stamp(PeerHello hello) {
        DirectoryLineage own = store.own();
        return hello.toBuilder()
                .setStartId(LineageRelation.lastStart(own).getId())
                .addAllJournalPositions(own.getPositionsList())
                .build();
    }

    @Override
    public boolean admits(PeerHello hello) {
        if (store.fenced().containsKey(Ids.uuid(hello.getIncarnation()).toString())) {
            return false;
        }

        DirectoryLineage peer = admitted.get(hello.getBrokerId());
        // A VM that resumes from a memory snapshot has the admitted start id, but older positions.
        return peer != null
                && LineageRelation.lastStart(peer).getId() == hello.getStartId()
                && LineageRelation.reaches(hello.getJournalPositionsList(), peer.getPositionsList());
    }

    private NodeState.Builder state(int receiverId, Detail detail) {
        boolean complete = detail == Detail.COMPLETE;
        UnaryOperator<DirectoryLineage> trim = lineage ->
                detail == Detail.BRIEF ? lineage.toBuilder().clearPartners().build() : lineage;
        NodeState.Builder state = self.toBuilder()
                .setReceiverId(receiverId)
                .setBrief(detail == Detail.BRIEF)
                .setLineage(trim.apply(store.own()))
                .putAllFenced(store.fenced());
        schedule.digest().ifPresent(state::setDigest);
        MetadataImage image = host.image();
        for (int id : image.membership().controllers()) {
            Optional.ofNullable(image.broker(id))
                    .ifPresent(controller -> state.putControllers(id, controller.peerEndpoint()));
        }
        // A diverged witness must not evict the restored node as well: their groups would lose two voters at once.
        if (eviction == null) {
            state.setRunning(running).setComplete(complete);
            store.peers().stream()
                    .filter(peer -> complete || peer.getNodeId() == receiverId)
                    .map(trim)
                    .forEach(state::addKnown);
        }
        return state;
    }

    private Verdict verify(NodeState peer, boolean isResponse) {
        int id = peer.getNodeId();
        if (!peer.getClusterId().equals(self.getClusterId())
                || id == self.getNodeId()
                || store.fenced().containsKey(peer.getIncarnation())
                || isDecommissioned(id, peer.getIncarnation())) {
            return new Verdict.Unverified();
        }
        Verdict verdict = branches.check(peer, isResponse);
        switch (verdict) {
            case Verdict.Verified _ -> {}
            case Verdict.Unverified _ -> {
                schedule.requireComplete(id);
                // The address of an unverified fence is tried only if there is no other one.
                if (!isDuplicate(peer) && (hasSameFences(peer) || !targets().containsKey(id))) {
                    announced.put(id, new Announcement(peer.getEndpoint(), peer.getIncarnation()));
                }
            }
            case Verdict.Foreign(String reason) -> {
                String description = "node " + id + " at " + peer.getEndpoint() + " is ignored because " + reason
                        + ". If that node is a copy, stop it. If its cluster replaces this one, stop node "
                        + self.getNodeId() + " and empty its data directories";
                if (foreign.put(id, new ForeignNode(description, prober.nowMs())) == null) {
                    LOG.warn("The {}", description);
                }
            }
        }
        return verdict;
    }

    /**
     * Adopts a verified peer's fences. Returns false if it lacks some of ours, and so may be from an abandoned branch.
     */
    private boolean exchangeFences(NodeState peer) {
        store.fence(peer.getFencedMap());
        if (peer.containsFenced(self.getIncarnation())) {
            evict(Eviction.Cause.FENCED, "the cluster was recovered without this data directory");
        }
        return hasSameFences(peer);
    }

    private boolean hasSameFences(NodeState peer) {
        return store.fenced().keySet().equals(peer.getFencedMap().keySet());
    }

    /**
     * Returns the restored directories with which the peer may have diverged from this node.
     *
     * @param request what the peer had seen of this node when it built its message; null unless that is a response
     */
    private List<String> receive(NodeState peer, @Nullable NodeState request) throws IOException {
        if (isDuplicate(peer)) {
            return List.of();
        }
        announced.put(peer.getNodeId(), new Announcement(peer.getEndpoint(), peer.getIncarnation()));
        // The controllers may have changed while this node was away, or since its configuration was written.
        peer.getControllersMap().forEach((id, endpoint) -> announced.putIfAbsent(id, new Announcement(endpoint, "")));
        LineageRelation relation = store.relation(peer.getLineage());
        if (peer.getBrief() && !(relation instanceof LineageRelation.Continues)) {
            // A fork is checked by its partners.
            schedule.requireComplete(peer.getNodeId());
            prober.probeNow(peer.getNodeId());
        } else if (relation instanceof LineageRelation.Forked fork) {
            onRollbackOf(peer.getLineage(), fork);
        }
        boolean informed = request != null
                && !request.getBrief()
                && request.getLineage().getPartnersMap().equals(store.partners());
        boolean current = true;
        boolean mayAdmit = true;
        List<String> abandoned = new ArrayList<>();
        for (DirectoryLineage known : peer.getKnownList()) {
            if (known.getIncarnation().equals(self.getIncarnation())) {
                current = checkOwn(known, peer.getNodeId(), informed);
            } else if (!peer.getBrief() && checkThirdParty(known, peer)) {
                abandoned.add(known.getIncarnation());
            } else if (!peer.getBrief()) {
                mayAdmit &= checkWitness(known, peer.getNodeId(), peer.getDeferred() ? null : request);
            }
        }
        checkAbandoned(peer, /* hasKeptItsData= */ mayAdmit && peer.getRunning() && !peer.getBrief());
        if (!abandoned.isEmpty()) {
            revokeIf(other -> other.getNodeId() == peer.getNodeId());
        } else if (current
                && eviction == null
                && peer.getRunning()
                && !peer.getIdInUse()
                && relation instanceof LineageRelation.Continues) {
            accept(peer, mayAdmit);
        }
        return eviction == null ? abandoned : List.of();
    }

    private boolean checkOwn(DirectoryLineage remembered, int witness, boolean informed) {
        LineageRelation relation = LineageRelation.of(remembered, store.own());
        if (relation instanceof LineageRelation.Continues) {
            return true;
        }
        ownWitnessHeardMs.put(witness, prober.nowMs());
        // If this node has already taken part again, the witness first decides whether its own logs have diverged.
        if (informed
                || !(relation instanceof LineageRelation.Forked fork)
                || fork.partners().isEmpty()) {
            evict(
                    Eviction.Cause.ROLLED_BACK,
                    "the data directory was restored from an older copy or lost synced writes: node " + witness
                            + " saw it reach journal positions " + remembered.getPositionsList()
                            + " in the run that began at "
                            + Instant.ofEpochMilli(
                                    LineageRelation.lastStart(remembered).getTimeMs()));
        }
        return false;
    }

    /** Returns whether the peer that remembers this lineage has to abandon its logs because of it. */
    private boolean checkThirdParty(DirectoryLineage lineage, NodeState peer) {
        // A node that never met a directory cannot tell which of its branches the local logs follow.
        if (store.peer(lineage.getIncarnation()) == null || store.fenced().containsKey(lineage.getIncarnation())) {
            return false;
        }
        LineageRelation relation = store.relation(lineage);
        if (relation instanceof LineageRelation.Continues) {
            store.remember(lineage);
        } else if (relation instanceof LineageRelation.Forked fork && fork.later()) {
            return onRollbackOf(lineage, fork).affects(peer.getIncarnation());
        }
        return false;
    }

    /**
     * Notes whether the peer is a witness against a restored directory that this node follows. Returns false if it has
     * yet to see that branch's partners, and so to decide whether its logs have diverged from those of this node.
     */
    private boolean checkWitness(DirectoryLineage original, int peerId, @Nullable NodeState request) {
        DirectoryLineage followed = store.peer(original.getIncarnation());
        if (followed != null
                && LineageRelation.of(original, followed) instanceof LineageRelation.Forked fork
                && fork.later()) {
            witnesses.add(new Witness(peerId, original.getIncarnation()));
            return fork.partners().isEmpty()
                    || (request != null && request.getKnownList().contains(followed));
        }
        return true;
    }

    private Divergence onRollbackOf(DirectoryLineage restored, LineageRelation.Forked fork) {
        if (loggedRollbacks.add(restored.getIncarnation())) {
            LOG.warn("Node {} was restored from an older copy of its data directory", restored.getNodeId());
        }
        Divergence divergence = Divergence.of(restored.getIncarnation(), fork, host);
        if (divergence.branchPrevails(targets().size() + 1)) {
            evictAsDiverged(restored, "while node " + self.getNodeId() + " was unreachable");
        }
        return divergence;
    }

    private boolean hasDivergedWith(DirectoryLineage restored, LineageRelation.Forked fork) {
        // Both sides may have replaced the restored controller since. Only its own record then shows the majority.
        return (fork.hadControllerMajority() && !fork.partners().isEmpty())
                || Divergence.ofPartner(restored.getIncarnation(), fork, host).affects(self.getIncarnation());
    }

    /**
     * The witness's word is not enough: its lineage of the restored directory has to prove the rollback. Nor is its
     * silence, since it knows only the current voters of a Raft group, and the branch may have used earlier ones.
     *
     * @param hasKeptItsData whether the peer runs although it has seen the partners of every branch that this node
     *     follows
     */
    private void checkAbandoned(NodeState witness, boolean hasKeptItsData) {
        // Afterwards, this node's voters are no longer those of the branch.
        boolean isFirstContact = hasKeptItsData && !admitted.containsKey(witness.getNodeId());
        for (DirectoryLineage original : witness.getKnownList()) {
            DirectoryLineage followed = store.peer(original.getIncarnation());
            boolean isAbandoned = witness.getAbandonedBranchesList().contains(original.getIncarnation());
            if ((isAbandoned || isFirstContact)
                    && followed != null
                    && LineageRelation.of(original, followed) instanceof LineageRelation.Forked fork
                    && fork.later()
                    && (isAbandoned || hasDivergedWith(followed, fork))) {
                evictAsDiverged(followed, "with node " + self.getNodeId() + " while most nodes were unreachable");
            }
        }
    }

    private void evictAsDiverged(DirectoryLineage restored, String circumstance) {
        evict(
                Eviction.Cause.DIVERGED,
                "node " + restored.getNodeId() + " was restored from an older copy and formed a majority "
                        + circumstance
                        + ", so the logs diverged and acknowledged records may be missing from the cluster");
    }

    private void accept(NodeState peer, boolean mayAdmit) throws IOException {
        int id = peer.getNodeId();
        DirectoryLineage lineage = peer.getLineage();
        contacts.put(id, new Contact(peer.getIncarnation(), peer.getEndpoint(), prober.nowMs()));
        ownWitnessHeardMs.remove(id);
        store.remember(lineage);
        DirectoryLineage before = admitted.get(id);
        if (before != null && LineageRelation.lastStart(before).equals(LineageRelation.lastStart(lineage))) {
            admitted.put(id, lineage);
        } else if (running && peer.getComplete()) {
            admitted.remove(id);
            if (recordPartner(peer) && mayAdmit) {
                admit(lineage);
            }
        } else if (running) {
            admitted.remove(id);
            prober.probeNow(id);
        }
    }

    /**
     * Returns whether both nodes have recorded each other as partners. Witnesses decide by that record, so it must be
     * the same whichever node they ask, even if a response is lost. A node therefore writes only its own record, and
     * only for a peer that remembers this start and so can no longer become a witness against it.
     */
    private boolean recordPartner(NodeState peer) throws IOException {
        boolean isRemembered = peer.getKnownList().stream()
                .anyMatch(known -> known.getIncarnation().equals(self.getIncarnation())
                        && LineageRelation.lastStart(known).getId() == startId());
        if (isRemembered && !LineageRelation.hasPartner(store.own(), peer.getIncarnation())) {
            // Witnesses decide by the size of the branch. If it grew meanwhile, each side could give way to the other.
            if (ownWitnessHeardMs.values().stream().anyMatch(heardMs -> prober.nowMs() - heardMs < WITNESS_MS)) {
                return false;
            }
            store.addPartner(peer.getNodeId(), peer.getIncarnation());
            schedule.requireComplete(peer.getNodeId());
            prober.probeNow(peer.getNodeId());
        }
        flush();
        return isRemembered && LineageRelation.hasPartner(peer.getLineage(), self.getIncarnation());
    }

    private void admit(DirectoryLineage peer) {
        // A witness against this peer has to compare lineages again, and a silent node may be one.
        revokeIf(other -> recentContact(other.getNodeId()) == null
                || witnesses.contains(new Witness(other.getNodeId(), peer.getIncarnation())));
        admitted.put(peer.getNodeId(), peer);
        host.admissionChanged(peer.getNodeId(), true);
    }

    private void revokeIf(Predicate<DirectoryLineage> condition) {
        for (DirectoryLineage peer : List.copyOf(admitted.values())) {
            if (condition.test(peer)) {
                admitted.remove(peer.getNodeId());
                host.admissionChanged(peer.getNodeId(), false);
            }
        }
    }

    private boolean isDuplicate(NodeState peer) {
        Contact contact = recentContact(peer.getNodeId());
        return peer.getNodeId() == self.getNodeId()
                || (contact != null
                        && !(contact.incarnation().equals(peer.getIncarnation())
                                && contact.endpoint().equals(peer.getEndpoint())));
    }

    private @Nullable Contact recentContact(int nodeId) {
        Contact contact = contacts.get(nodeId);
        return contact != null && prober.nowMs() - contact.heardMs() < schedule.contactMs(nodeId) ? contact : null;
    }

    private void evict(Eviction.Cause cause, String detail) {
        if (eviction == null) {
            eviction = new Eviction(cause, detail);
        }
    }

    private void flush() throws IOException {
        if (running) {
            host.controllerVoterSets().forEach(store::recordControllers);
        }
        try {
            store.flush();
        } catch (IOException e) {
            // Copy-on-write file systems need space even to overwrite. The next flush retries.
            LOG.debug("No space to update {}", LineageFile.NAME, DiskFull.rethrowUnlessFull(e));
        }
    }
}
