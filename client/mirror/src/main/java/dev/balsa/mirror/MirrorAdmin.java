package dev.balsa.mirror;

import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PromoteMirrorsRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The commands that need no source. They run on a task of the scheduler, and may throw {@link MirrorException}. */
public final class MirrorAdmin {
    private final Tasks tasks;
    private final CopyCluster copy;
    private final MirrorSettings settings;

    public MirrorAdmin(Scheduler scheduler, CopyTransport transport, MirrorSettings settings) {
        this.tasks = new Tasks(scheduler, settings.tuning());
        this.copy = new CopyCluster(tasks, transport, settings.tuning());
        this.settings = settings;
    }

    /**
     * Returns the last reports on the selected topics, by name. A pattern that matches no mirror is listed as one that
     * is {@linkplain TopicStatus.State#NOT_MIRRORED not mirrored}. Needs no controller quorum.
     */
    public List<TopicStatus> status() {
        var mirrors = copy.mirrors(ListMirrorsRequest.newBuilder().setAllowStale(true));
        return Stream.concat(
                        selected(mirrors).map(TopicStatus::of),
                        settings.topics().unmatched(mirrors.keySet()).stream().map(TopicStatus::notMirrored))
                .toList();
    }

    private Stream<MirrorTopic> selected(SortedMap<String, MirrorTopic> mirrors) {
        return mirrors.values().stream().filter(mirror -> settings.topics().contains(mirror.getTopic()));
    }

    /** Like {@link #forcePromotion(Consumer)}, without a confirmation. */
    public Findings forcePromotion() {
        return forcePromotion(_ -> {});
    }

    /**
     * Makes the selected mirrors writable as they are, and returns their last known lag. Can be repeated.
     *
     * @param confirm receives the consequences before anything is changed, and may throw to cancel the promotion
     */
    public Findings forcePromotion(Consumer<List<String>> confirm) {
        var assessment = new Assessment();
        copy.refreshMetadata();
        var all = copy.mirrors();
        List<TopicState> topics = selected(all)
                .map(mirror -> new TopicState(mirror, settings.tuning()))
                .toList();
        List<TopicState> mirrors = topics.stream().filter(TopicState::isActive).toList();
        List<String> sources =
                mirrors.stream().map(TopicState::sourceClusterId).distinct().toList();
        settings.topics()
                .unmatched(all.keySet())
                .forEach(pattern ->
                        assessment.fail("no mirror matches --topics " + pattern + "; see `balsa mirror status`"));
        // Without a connection, an address does not tell which of them is lost.
        if (sources.size() > 1 && settings.topics().included().isEmpty()) {
            assessment.fail("this cluster mirrors several sources (" + String.join(", ", sources)
                    + "); name the topics to promote with --topics");
        } else if (topics.isEmpty()) {
            assessment.fail("no selected topic is a mirror; see `balsa mirror status`");
        }
        if (assessment.hasProblems()) {
            return assessment.finish();
        }
        List<String> consequences = consequences(topics);
        List<String> hidden = hidden();
        confirm.accept(Stream.concat(consequences.stream(), hidden.stream()).toList());
        consequences.forEach(assessment::note);
        if (!mirrors.isEmpty()) {
            // The confirmation may have taken minutes.
            promote(copy, mirrors, new FailoverOffsets(tasks, copy, mirrors)::endOffset);
        }
        // Also for topics that were promoted already, by a command that may have died just afterwards.
        new FailoverOffsets(tasks, copy, topics).correct(assessment);
        hidden.forEach(assessment::fail);
        topics.forEach(topic -> assessment.add(
                topic.mirror(),
                topic.isPromoted() ? Findings.Action.ALREADY_PROMOTED : Findings.Action.PROMOTED,
                topic.isPromoted() ? -1 : TopicStatus.of(topic.mirror()).lagOffsets()));
        return assessment.finish();
    }

    private List<String> consequences(List<TopicState> topics) {
        List<String> lines = new ArrayList<>();
        lines.add(
                "the lag is that of the last report, and omits what the source received later; nothing was compared: each partition is a committed prefix of its source, but a transaction across partitions may be partial");
        for (TopicState topic : topics) {
            TopicStatus status = TopicStatus.of(topic.mirror());
            if (topic.isPromoted()) {
                lines.add("topic " + topic.name() + " was promoted at "
                        + Instant.ofEpochMilli(topic.mirror().getLink().getPromotedAtMs())
                        + ", and lacks all that the source has received since");
            } else if (topic.hasStoredDivergence()) {
                lines.add("topic " + topic.name() + " is an exception, and no prefix of its source: "
                        + topic.mirror().getLink().getDivergence());
            } else if (status.state() != TopicStatus.State.COPYING) {
                lines.add(
                        "topic " + topic.name() + " was not being copied, so it may lack more than its last known lag");
            }
            status.details().stream().filter(line -> !lines.contains(line)).forEach(lines::add);
        }
        lines.addAll(new FailoverOffsets(tasks, copy, topics).describe());
        var principal = copy.principal();
        if (principal.getRestricted()) {
            lines.add("only the topics and groups that " + principal.getPrincipal()
                    + " may describe are promoted and checked");
        }
        lines.add(
                "a group whose first commit no mirror has seen is unknown here, and starts where its auto.offset.reset says");
        return lines;
    }

    /** Returns a line for each part of the selection that the copy's ACLs may hide, and that is thus left as it is. */
    private List<String> hidden() {
        var principal = copy.principal();
        List<String> lines = new ArrayList<>();
        if (!principal.getRestricted()) {
            return lines;
        }
        String name = principal.getPrincipal();
        if (settings.topics().containsAnyName() && copy.hidesTopics()) {
            lines.add("the copy may hide mirror topics, which stay read-only" + remedy(name, "DESCRIBE", "topics"));
        }
        try {
            Selection groups = settings.groups();
            if (copy.hidesGroups()) {
                List<String> unmatched = groups.unmatched(copy.groups());
                if (groups.containsAnyName() || !unmatched.isEmpty()) {
                    lines.add("the copy may hide groups, which may then skip records"
                            + (unmatched.isEmpty() ? "" : ", and none matches --groups " + String.join(",", unmatched))
                            + remedy(name, "READ", "groups"));
                }
            }
        } catch (MirrorException e) {
            lines.add("not checked: whether the copy hides groups, since " + e.getMessage());
        }
        return lines;
    }

    private static String remedy(String principal, String operation, String subject) {
        return "; allow %s %s on all %s and repeat this command, or name them with --%s"
                .formatted(principal, operation, subject, subject);
    }

    static void promote(CopyCluster copy, List<TopicState> topics, Function<PartitionState, Long> endOffset) {
        var request = PromoteMirrorsRequest.newBuilder();
        for (TopicState topic : topics) {
            request.addTopicsBuilder()
                    .setTopic(topic.name())
                    .setTopicId(topic.copyId())
                    .addAllEndOffsets(topic.partitions().stream().map(endOffset).toList());
        }
        copy.call(MirrorServiceGrpc.getPromoteMirrorsMethod(), request.build());
    }
}
