package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Option;
import dev.balsa.mirror.Source.Topic;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorSource;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PutMirrorRequest;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the selected topics of both sides, checks their ids, and copies new topics, partitions and options. */
final class TopicSync {
    /** How often in each delete.retention.ms the copy's metadata learns that the mirror is up to date. */
    private static final int STORES_PER_RETENTION = 10;

    /**
     * What a topic's copy is like after an update.
     *
     * @param isChanged whether its partitions or options were out of date
     * @param notes the options that differ from the source's
     * @param warnings those of the notes that need an operator
     */
    record Update(TopicState topic, boolean isChanged, List<String> notes, List<String> warnings) {
        void describe(Assessment assessment) {
            notes.stream().filter(note -> !warnings.contains(note)).forEach(assessment::note);
            warnings.forEach(warning -> assessment.differs(
                    Tally.Subject.TOPICS,
                    topic.name(),
                    warning + "; set the option on the copy with `balsa topic alter`"));
        }
    }

    private record Chosen(Map<String, String> wanted, TopicOptions.Choice choice, Map<String, String> result) {}

    private final MirrorContext context;
    private final Map<String, Chosen> chosen = new HashMap<>();

    /** An application may delete its promoted topic, which must not come back as a mirror. */
    private final Set<String> promoted = new HashSet<>();

    private Lookup<String, Topic> described = new Lookup<>();
    private Lookup<String, Map<String, Option>> options = new Lookup<>();
    private final Set<String> rejected = new HashSet<>();
    private Set<String> onCopy = Set.of();
    private Collection<String> sourceNames = List.of();
    private String clusterId = "";

    TopicSync(MirrorContext context) {
        this.context = context;
    }

    /**
     * Reads both sides, and changes neither.
     *
     * @param graceMs for how long a topic must be missing at the source before it stops
     */
    void discover(long graceMs) {
        var copy = context.copy().refreshMetadata();
        onCopy = copy.getTopicsList().stream().map(TopicMetadata::getName).collect(Collectors.toSet());
        readMirrors();
        Set<String> names = new TreeSet<>(context.topics().keySet());
        sourceNames = context.source().topicNames();
        sourceNames.stream().filter(context.settings().topics()::contains).forEach(names::add);
        // The ids are read last, so they also cover the options.
        var latestOptions = context.source().topicOptions(names);
        var latest = context.source().topics(names);
        clusterId = context.source().clusterId();
        if (clusterId.equals(copy.getClusterId())) {
            // Its empty topics would become read-only mirrors of themselves.
            throw new MirrorException(
                    MirrorException.Kind.REJECTED,
                    "the source and the copy are the same cluster; correct --source or --bootstrap");
        }
        options = latestOptions;
        described = latest;
        // A topic that was promoted from another cluster is an ordinary one for this source.
        context.topics().values().removeIf(this::isForeignAndPromoted);
        for (TopicState topic : context.topics().values()) {
            boolean isForeign = !topic.sourceClusterId().equals(clusterId);
            if (isForeign || !described.errors().containsKey(topic.name())) {
                topic.onIdentity(
                        topic.mismatch(clusterId, described.values().get(topic.name())),
                        context.nowMs(),
                        isForeign ? 0 : graceMs);
            }
            if (topic.lossCause() == null && options.values().containsKey(topic.name())) {
                topic.setSourceOptions(options.get(topic.name()));
            }
            if (topic.lossCause() == null && described.values().containsKey(topic.name())) {
                topic.setSourcePartitions(described.get(topic.name()).partitions());
            }
            if (topic.isPromoted()) {
                promoted.add(topic.name());
            } else {
                promoted.remove(topic.name());
            }
        }
        promoted.retainAll(names);
        rejected.retainAll(names);
        chosen.keySet().retainAll(names);
    }

    private boolean isForeignAndPromoted(TopicState topic) {
        return topic.isPromoted() && !topic.sourceClusterId().equals(clusterId);
    }

    private void readMirrors() {
        var mirrors = context.copy().mirrors();
        mirrors.keySet().removeIf(name -> !context.settings().topics().contains(name));
        for (TopicState topic : List.copyOf(context.topics().values())) {
            MirrorTopic mirror = mirrors.get(topic.name());
            if (mirror == null
                    || !mirror.getTopicId().equals(topic.copyId())
                    || mirror.getPartitions() < topic.partitions().size()) {
                topic.onIdentity("the copy was deleted", context.nowMs(), 0);
                context.topics().remove(topic.name());
            }
        }
        mirrors.values().forEach(this::track);
    }

    private TopicState track(MirrorTopic mirror) {
        TopicState topic = context.topics()
                .computeIfAbsent(
                        mirror.getTopic(),
                        _ -> new TopicState(mirror, context.settings().tuning()));
        topic.update(mirror);
        return topic;
    }

    String clusterId() {
        return clusterId;
    }

    /** Returns the selected mirrors of another cluster than the one at the source's address. */
    List<TopicState> foreign() {
        return context.topics().values().stream()
                .filter(topic -> !topic.sourceClusterId().equals(clusterId))
                .toList();
    }

    /** Returns all topics of the source, whether selected or not. */
    Collection<String> sourceNames() {
        return sourceNames;
    }

    /** Returns the selected topics of the source, and the mirrors that have lost theirs. */
    Set<String> selected() {
        Set<String> names = new TreeSet<>(described.values().keySet());
        names.addAll(described.errors().keySet());
        context.topics().values().stream()
                .filter(topic -> !topic.isPromoted())
                .forEach(topic -> names.add(topic.name()));
        return names;
    }

    /** Returns the topics of the source that were promoted and then deleted on the copy. */
    List<String> abandoned() {
        return promoted.stream()
                .filter(name -> !context.topics().containsKey(name))
                .sorted()
                .toList();
    }

    /** Returns the topics that cannot get a mirror. The copy may have them, and hide them from the mirror. */
    List<String> withheld() {
        return Stream.concat(promoted.stream(), rejected.stream()).toList();
    }

    /** Returns the selected topics of the source that have no mirror. */
    List<String> unmirrored() {
        return Stream.concat(described.values().keySet().stream(), described.errors().keySet().stream())
                .filter(name -> !context.topics().containsKey(name) && !promoted.contains(name))
                .toList();
    }

    /** Returns the topics whose copies are to be kept up to date. */
    List<String> mirrored() {
        return context.activeTopics().stream()
                .filter(topic -> topic.lossCause() == null)
                .map(TopicState::name)
                .toList();
    }

    /** Returns why the last discovery could not read a topic or its options at the source, or null. */
    @Nullable
    MirrorException readError(String name) {
        return described.errors().getOrDefault(name, options.errors().get(name));
    }

    boolean existsOnCopy(String name) {
        return onCopy.contains(name);
    }

    /** Returns whether a topic of the source is about to get a mirror. */
    boolean isExpected(String name) {
        return context.settings().topics().contains(name)
                && !context.topics().containsKey(name)
                && !promoted.contains(name)
                && !rejected.contains(name);
    }

    /** Creates or updates the copies of discovered topics. */
    Lookup<String, Update> update(List<String> names, boolean validateOnly) {
        Lookup<String, Update> updates = context.tasks().forEach(names, name -> update(name, validateOnly));
        rejected.removeAll(updates.values().keySet());
        updates.errors().forEach((name, error) -> {
            if (error.kind() == MirrorException.Kind.REJECTED) {
                rejected.add(name);
            }
        });
        return updates;
    }

    private Update update(String name, boolean validateOnly) {
        Topic source = described.get(name);
        Map<String, Option> sourceOptions = options.get(name);
        Map<String, String> wanted = TopicOptions.wanted(sourceOptions);
        TopicState known = context.topics().get(name);
        MirrorTopic before = known == null ? MirrorTopic.getDefaultInstance() : known.mirror();
        var request = PutMirrorRequest.newBuilder()
                .setTopic(name)
                .setTopicId(before.getTopicId())
                .setSource(MirrorSource.newBuilder().setClusterId(clusterId).setTopicId(source.id()))
                .setOriginId(TopicOptions.originId(sourceOptions))
                .setPartitions(source.partitions())
                .setReplicationFactor(context.settings().writes().replicationFactor())
                .setSyncedAtMs(known == null ? context.tasks().wallMs() : syncedAtToStore(known))
                .addAllFirstCopyEndOffsets(known == null && !validateOnly ? stableOffsets(name, source) : List.of())
                .build();
        Map<String, String> copied = before.getLink().getCopiedConfigsMap();
        Chosen last = chosen.get(name);
        if (last != null && !(last.wanted().equals(wanted) && last.result().equals(before.getConfigsMap()))) {
            last = null;
        }
        var choice = last != null
                ? last.choice()
                : TopicOptions.choose(wanted, copied, candidate -> rejection(request, candidate));
        boolean hasOptions = last != null
                || (choice.accepted().equals(copied)
                        && before.getConfigsMap().keySet().containsAll(copied.keySet()));
        MirrorTopic after = before;
        boolean hasOrigin = request.getOriginId().isEmpty()
                || request.getOriginId().equals(before.getLink().getOriginId());
        if (!hasOptions || !hasOrigin || source.partitions() > before.getPartitions() || request.getSyncedAtMs() != 0) {
            after = put(request, choice.accepted(), validateOnly);
        }
        TopicState topic =
                validateOnly ? new TopicState(after, context.settings().tuning()) : track(after);
        topic.setSourceOptions(sourceOptions);
        if (!validateOnly) {
            chosen.put(name, new Chosen(wanted, choice, after.getConfigsMap()));
        }
        boolean isChanged = after.getPartitions() != before.getPartitions()
                || !after.getConfigsMap().equals(before.getConfigsMap());
        return describe(topic, isChanged, wanted, choice);
    }

    /** Returns 0 for a partition that is unavailable, so that the source's retention may stop it. */
    private List<Long> stableOffsets(String name, Topic source) {
        List<TopicPartition> partitions = IntStream.range(0, source.partitions())
                .mapToObj(number -> new TopicPartition(name, number))
                .toList();
        var bounds = context.source().bounds(partitions).values();
        return partitions.stream()
                .map(each -> bounds.containsKey(each) ? bounds.get(each).stableOffset() : 0)
                .toList();
    }

    /** Returns 0 while the stored time is recent enough, since each store is an entry of the metadata log. */
    private long syncedAtToStore(TopicState topic) {
        long syncedAtMs = topic.partitions().stream()
                .mapToLong(partition -> partition.horizon().syncedAtMs())
                .min()
                .orElse(0);
        long minStepMs = Math.max(4 * context.stallMs(), topic.deleteRetentionMs() / STORES_PER_RETENTION);
        return topic.isSourceCompacted()
                        && syncedAtMs - topic.mirror().getLink().getSyncedAtMs() >= minStepMs
                ? syncedAtMs
                : 0;
    }

    private MirrorTopic put(PutMirrorRequest request, Map<String, String> configs, boolean validateOnly) {
        return context.copy()
                .call(
                        MirrorServiceGrpc.getPutMirrorMethod(),
                        request.toBuilder()
                                .putAllConfigs(configs)
                                .setValidateOnly(validateOnly)
                                .build())
                .getMirror();
    }

    private @Nullable String rejection(PutMirrorRequest request, Map<String, String> configs) {
        try {
            put(request, configs, true);
            return null;
        } catch (MirrorException e) {
            if (e.reason() == Reason.REASON_INVALID_CONFIG || e.reason() == Reason.REASON_OBJECT_STORE_NOT_CONFIGURED) {
                return e.getMessage();
            }
            throw e;
        }
    }

    private static Update describe(
            TopicState topic, boolean isChanged, Map<String, String> wanted, TopicOptions.Choice choice) {
        List<String> notes = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        wanted.forEach((name, value) -> {
            String actual = topic.mirror().getConfigsMap().get(name);
            String option = "topic " + topic.name() + ": " + name + "=" + value + " is not copied: ";
            if (choice.rejected().containsKey(name)) {
                notes.add(option + choice.rejected().get(name));
                if (TopicOptions.isEssential(name)) {
                    warnings.add(notes.getLast());
                }
            } else if (actual != null
                    && !actual.equals(value)
                    && !actual.equals(
                            topic.mirror().getLink().getCopiedConfigsMap().get(name))) {
                notes.add(option + "the copy keeps its own value, " + actual);
            }
        });
        return new Update(topic, isChanged, notes, warnings);
    }
}
