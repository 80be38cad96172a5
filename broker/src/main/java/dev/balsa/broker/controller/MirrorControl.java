package dev.balsa.broker.controller;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.MirrorErrors;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.v1.ImportMirrorQueueRequest;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.proto.v1.MirrorPromotion;
import dev.balsa.proto.v1.PutMirrorRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** Turns one command for mirror topics into metadata records, mostly by composing ordinary commands. Single use. */
final class MirrorControl {
    /** Half of what a metadata entry can hold. */
    private static final int MAX_PROMOTION_BYTES = 4 << 20;

    private final CommandEvaluator evaluator;
    private final List<MetadataRecord> records = new ArrayList<>();

    /** Includes {@link #records}. */
    private MetadataImage image;

    MirrorControl(CommandEvaluator evaluator, MetadataImage image) {
        this.evaluator = evaluator;
        this.image = image;
    }

    CommandDecision put(ControllerCommand.PutMirror command) throws FailureException {
        PutMirrorRequest request = command.request();
        String name = request.getTopic();
        TopicImage present = request.getTopicId().isEmpty() ? image.topic(name) : require(name, request.getTopicId());
        MirrorLink link =
                present == null || present.mirror() == null ? MirrorLink.getDefaultInstance() : present.mirror();
        Set<String> copied = new TreeSet<>(request.getConfigsMap().keySet());
        if (present == null) {
            run(new ControllerCommand.CreateTopic(
                    name, request.getPartitions(), request.getReplicationFactor(), request.getConfigsMap(), false));
        } else {
            checkExisting(present, link, command);
            copied = updateOptions(present, link.getCopiedConfigsMap(), request.getConfigsMap());
            if (request.getPartitions() > present.partitions().size()) {
                add(evaluator
                        .addPartitions(image, new ControllerCommand.AddPartitions(name, request.getPartitions()))
                        .records());
            }
        }
        TopicImage topic = CommandEvaluator.requireUserTopic(image, name);
        Map<String, String> canonical = new TreeMap<>(topic.configs());
        canonical.keySet().retainAll(copied);
        MirrorLink updated = MirrorLink.newBuilder()
                .setSource(request.getSource())
                .putAllCopiedConfigs(canonical)
                .setSyncedAtMs(request.getSyncedAtMs() == 0 ? link.getSyncedAtMs() : request.getSyncedAtMs())
                .setOriginId(
                        request.getOriginId().isEmpty() && topic.isMirror()
                                ? link.getOriginId()
                                : request.getOriginId())
                .setDivergence(request.hasDivergence() ? request.getDivergence() : link.getDivergence())
                .addAllFirstCopyEndOffsets(
                        present != null && present.isMirror()
                                ? link.getFirstCopyEndOffsetsList()
                                : request.getFirstCopyEndOffsetsList())
                .build();
        if (!updated.equals(link)) {
            add(List.of(MetadataRecords.mirrorChanged(topic.id(), updated)));
        }
        return new CommandDecision(
                request.getValidateOnly() ? List.of() : records,
                new CommandResult.TopicChanged(CommandEvaluator.requireTopic(image, name), List.of()));
    }

    private void checkExisting(TopicImage topic, MirrorLink link, ControllerCommand.PutMirror command)
            throws FailureException {
        checkNotRestoring(topic);
        if (link.getSource().equals(command.request().getSource())) {
            requireMirror(topic);
        } else if (topic.isMirror()) {
            throw exists(
                    topic,
                    "mirrors topic " + link.getSource().getTopicId() + " of cluster "
                            + link.getSource().getClusterId());
        } else if (topic.partitions().size() > command.request().getPartitions()) {
            throw exists(topic, "has more partitions than its source");
        } else if (!topic.id().equals(command.emptyTopicId())) {
            throw exists(topic, "has been written to");
        }
    }

    private static FailureException exists(TopicImage topic, String cause) {
        return new FailureException(
                ErrorReason.TOPIC_EXISTS,
                "topic " + TopicName.quoted(topic.name()) + " exists on the copy and " + cause
                        + "; delete it there with `balsa topic delete`, or leave it out with --exclude-topics");
    }

    /** Returns the names of the options that now have the mirror's value. */
    private Set<String> updateOptions(TopicImage topic, Map<String, String> copied, Map<String, String> wanted)
            throws FailureException {
        Map<String, String> set = new TreeMap<>(wanted);
        List<String> reset = new ArrayList<>();
        topic.configs().forEach((name, value) -> {
            if (!value.equals(copied.get(name))) {
                // The operator has set it.
                set.remove(name);
            } else if (!wanted.containsKey(name)) {
                reset.add(name);
            }
        });
        run(new ControllerCommand.AlterTopic(topic.name(), set, reset, false));
        return set.keySet();
    }

    /** The start offsets are in the metadata log, so no import can follow the promotion. */
    CommandDecision importQueue(ImportMirrorQueueRequest request) throws FailureException {
        TopicImage topic = require(request.getTopic(), request.getTopicId());
        requireMirror(topic);
        checkOnePerPartition(topic, "start_offsets", request.getStartOffsetsCount());
        QueueImage present = image.queues().get(request.getGroup(), topic.id());
        if (request.getExpectedQueueId() != (present == null ? 0 : present.id())) {
            throw new FailureException(
                    ErrorReason.OFFSET_MISMATCH,
                    "the queue has been created, replaced or deleted; list the mirrors again");
        }
        run(new ControllerCommand.DeleteQueues(List.of(request.getExpectedQueueId())));
        run(new ControllerCommand.CreateQueue(request.getGroup(), topic.id(), request.getStartOffsetsList()));
        return new CommandDecision(records, new CommandResult.QueuesChanged(1));
    }

    CommandDecision promote(ControllerCommand.PromoteMirrors command) throws FailureException {
        Map<UUID, MetadataRecord> promotions = new TreeMap<>();
        for (MirrorPromotion promotion : command.topics()) {
            TopicImage topic = require(promotion.getTopic(), promotion.getTopicId());
            MirrorLink link = topic.mirror();
            if (link == null) {
                throw MirrorErrors.notMirror(topic.name()).toException();
            }
            if (topic.isMirror()) {
                checkOnePerPartition(topic, "end_offsets", promotion.getEndOffsetsCount());
                MirrorLink promoted = MirrorLink.newBuilder()
                        .setSource(link.getSource())
                        .setOriginId(link.getOriginId())
                        .putAllCopiedConfigs(link.getCopiedConfigsMap())
                        .setPromotedAtMs(Math.max(1, command.timeMs()))
                        .addAllPromotedEndOffsets(promotion.getEndOffsetsList())
                        .build();
                promotions.put(topic.id(), MetadataRecords.mirrorChanged(topic.id(), promoted));
            }
        }
        if (promotions.values().stream()
                        .mapToLong(MetadataRecord::getSerializedSize)
                        .sum()
                > MAX_PROMOTION_BYTES) {
            throw FailureException.invalid(
                    "the promotion is too large for one step; select fewer topics with --topics");
        }
        return new CommandDecision(List.copyOf(promotions.values()), new CommandResult.ClusterChanged());
    }

    private static void checkOnePerPartition(TopicImage topic, String field, int count) throws FailureException {
        if (count != topic.partitions().size()) {
            throw new FailureException(
                    ErrorReason.INVALID_PARTITIONS,
                    "topic " + TopicName.quoted(topic.name()) + " has "
                            + topic.partitions().size() + " partitions, but the request has " + count + " " + field
                            + "; list the mirrors again");
        }
    }

    /** The caller is authorized by the name, so both the name and the id must match. */
    private TopicImage require(String name, String id) throws FailureException {
        TopicImage topic = image.topic(name);
        if (topic == null || !topic.id().toString().equals(id)) {
            throw MirrorErrors.unknown(name).toException();
        }
        checkNotRestoring(topic);
        return topic;
    }

    private void checkNotRestoring(TopicImage topic) throws FailureException {
        Failure restoring = image.backups().restoreInProgress(topic.name());
        if (restoring != null) {
            throw restoring.toException();
        }
    }

    private static void requireMirror(TopicImage topic) throws FailureException {
        if (!topic.isMirror()) {
            throw MirrorErrors.notMirror(topic.name()).toException();
        }
    }

    private void run(ControllerCommand command) throws FailureException {
        add(evaluator.evaluate(image, command).records());
    }

    private void add(List<MetadataRecord> added) {
        records.addAll(added);
        image = new ImageBuilder(image).applyAll(added).image();
    }
}
