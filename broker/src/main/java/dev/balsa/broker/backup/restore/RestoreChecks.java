package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.backup.BackupKeys;
import dev.balsa.broker.backup.BackupSchedule;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares a restore with the cluster that it is about to start in. */
final class RestoreChecks {
    private static final int MAX_NAMES = 3;
    private static final int MAX_REQUEST_BYTES = 4_096;

    /** A backup older than this fraction of a topic's retention time deserves a warning. */
    private static final int RETENTION_DIVISOR = 10;

    private RestoreChecks() {}

    static void requireFreeNames(RestoreBackupRequest request, MetadataImage image) throws FailureException {
        if (request.getTopic().isEmpty()) {
            if (!request.getNewName().isEmpty()) {
                throw FailureException.invalid("a new name needs a topic; name the topic to restore");
            }
            List<String> topics = image.topics().keySet().stream()
                    .filter(name -> !TopicName.isInternal(name))
                    .toList();
            if (!topics.isEmpty()) {
                throw new FailureException(
                        ErrorReason.CLUSTER_NOT_EMPTY,
                        "this cluster has topics (" + abbreviate(topics)
                                + "); restore into a new cluster, or restore a single topic under a new name");
            }
            return;
        }
        String name = BackupState.restoredName(request);
        TopicName.checkForUsers(request.getTopic());
        TopicName.checkForUsers(name);
        if (image.topic(name) != null) {
            throw new FailureException(
                    ErrorReason.TOPIC_EXISTS,
                    "topic " + name + " exists already; restore it under a new name, or delete it first");
        }
    }

    /** The request goes into the metadata log. */
    static void requireSmall(RestoreBackupRequest request) throws FailureException {
        Failures.checkRange("the size of the request in bytes", request.getSerializedSize(), 0, MAX_REQUEST_BYTES);
    }

    /** Rejects a restore whose ACLs would leave none of this cluster's administrators. */
    static void requireAdministrator(RestorePlan plan, MetadataImage image) throws FailureException {
        SecurityImage after = new ImageBuilder(image)
                .applyAll(plan.settings().stream().filter(RestorePlan::denies).toList())
                .image()
                .security();
        List<Acl> grants = image.security().acls().stream()
                .filter(acl -> acl.type() == ResourceType.CLUSTER && administers(image.security(), acl))
                .toList();
        if (!grants.isEmpty() && grants.stream().noneMatch(acl -> administers(after, acl))) {
            throw FailureException.invalid(
                    "the ACLs of the backup would lock out "
                            + abbreviate(grants.stream()
                                    .map(Acl::principal)
                                    .distinct()
                                    .toList())
                            + "; allow ALTER on the cluster to another user, or use a super user and remove this cluster's ACLs");
        }
    }

    private static boolean administers(SecurityImage security, Acl acl) {
        return security.allows(acl.principal(), acl.host(), AclOperation.ALTER, Resource.CLUSTER);
    }

    static List<String> warnings(StoredBackupJob job, RestorePlan plan, RestoreDependencies cluster) {
        long ageMs =
                job.getJob().getStartTimeMs() - job.getManifest().getBackup().getCutTimeMs();
        int brokers = cluster.brokers().size();
        SecurityImage security = cluster.metadata().image().security();
        List<String> warnings = new ArrayList<>();
        warn(
                warnings,
                names(plan, topic -> expires(topic, ageMs)),
                "retention.ms counts from when records were written, so restored records of %s may be deleted at once; to keep them, restore with --config retention.ms=-1");
        warn(
                warnings,
                names(plan, topic -> topic.mayShrink() && topic.replicationFactor() > brokers),
                "this cluster has too few brokers for the replication factor of %s, which is lowered");
        warn(
                warnings,
                names(plan, topic -> topic.mayShrink() && topic.replicationFactor() == 1 && brokers > 1),
                "the replication factor of %s stays 1; raise it to survive the loss of a broker");
        warn(
                warnings,
                entries(plan, ScramUser.class)
                        .map(ScramUser::name)
                        .filter(name -> security.user(name) != null)
                        .toList(),
                "existing users (%s) keep their passwords, and gain the ACLs that the backup has for their names");
        if (!cluster.enforcesAcls() && entries(plan, Acl.class).findAny().isPresent()) {
            warnings.add("the backup has ACLs, which this cluster does not enforce; enable authorization");
        }
        BackupState own = cluster.metadata().image().backups();
        String clusterId = job.getManifest().getBackup().getClusterId();
        if (!own.backups().isEmpty()
                && !clusterId.equals(cluster.objects().keys().clusterId())) {
            warnings.add(
                    "the backup is of cluster " + clusterId + ", and this cluster has backups of its own, of which "
                            + own.backups().getFirst().getBackup().getBackupId() + " is the newest");
        }
        if (job.getRestore().getPastBackup()) {
            warnings.add("the partitions continue to different times after the backup, so a transaction may lack the"
                    + " records of some partitions, and groups and queues repeat what they had processed since."
                    + " Topics and partitions that were created after the backup are not restored");
        }
        if (!job.getOmittedSchedule().isEmpty()) {
            warnings.add(BackupSchedule.omitted(job.getOmittedSchedule()));
        }
        return warnings;
    }

    /**
     * Returns the options of {@code balsa backup schedule} for the original's schedule, unless this cluster has one.
     */
    static String omittedSchedule(RestorePlan plan, MetadataImage image) {
        String interval = BackupKeys.INTERVAL_MS.name();
        for (MetadataRecord setting : plan.settings()) {
            Map<String, String> options = setting.getConfigsChanged().getConfigsMap();
            if (setting.hasConfigsChanged()
                    && ConfigScope.of(setting.getConfigsChanged()).equals(ConfigScope.CLUSTER)
                    && !image.configs(ConfigScope.CLUSTER).containsKey(interval)
                    && !options.getOrDefault(interval, "0").equals("0")) {
                String keep = options.get(BackupKeys.KEEP.name());
                return "--every " + Math.ceilDiv(Long.parseLong(options.getOrDefault(interval, "0")), 1_000) + "s"
                        + (keep == null ? "" : " --keep " + keep);
            }
        }
        return "";
    }

    private static boolean expires(RestoreRequest.Topic topic, long ageMs) {
        TopicOption<?> retention = TopicOption.RETENTION_MS;
        long retentionMs = retention
                .definition()
                .type()
                .canonical(topic.option(retention))
                .map(Long::parseLong)
                .orElse(-1L);
        return topic.option(TopicOption.CLEANUP_POLICY).contains("delete")
                && retentionMs >= 0
                && ageMs >= retentionMs / RETENTION_DIVISOR;
    }

    private static <T> Stream<T> entries(RestorePlan plan, Class<T> type) {
        return plan.settings().stream()
                .flatMap(setting -> MetadataRecords.securityEntry(setting).stream())
                .filter(type::isInstance)
                .map(type::cast);
    }

    private static List<String> names(RestorePlan plan, Predicate<RestoreRequest.Topic> condition) {
        return plan.topics().stream()
                .filter(condition)
                .map(RestoreRequest.Topic::name)
                .toList();
    }

    private static void warn(List<String> warnings, List<String> names, String template) {
        if (!names.isEmpty()) {
            warnings.add(template.formatted(abbreviate(names)));
        }
    }

    private static String abbreviate(List<String> names) {
        return Problem.abbreviate(names.stream().map(TopicName::quoted).toList(), MAX_NAMES);
    }
}
