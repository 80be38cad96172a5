package dev.balsa.kafka.admin;

import dev.balsa.broker.api.admin.ClusterApi.DirectoryUsage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterReplicaLogDirsRequest;

/** Describes the data directories of this broker, and confirms where replicas are (KIP-113). */
public final class LogDirHandlers {
    private LogDirHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_LOG_DIRS,
                                1,
                                5,
                                DescribeLogDirsRequestData.class,
                                LogDirHandlers::describe)
                        .withNote("Sizes exclude the journal. Internal topics only if they are named."),
                ApiHandler.of(
                                ApiKeys.ALTER_REPLICA_LOG_DIRS,
                                1,
                                2,
                                AlterReplicaLogDirsRequestData.class,
                                LogDirHandlers::alter)
                        .withNote("A replica stays in its directory; naming another gets `POLICY_VIOLATION`."));
    }

    private static CompletableFuture<DescribeLogDirsResponseData> describe(
            KafkaRequest request, DescribeLogDirsRequestData body) {
        Predicate<PartitionId> isSelected = PartitionSelection.filter(PartitionSelection.named(
                body.topics(), DescribableLogDirTopic::topic, DescribableLogDirTopic::partitions));
        return request.api()
                .cluster()
                .describeUsage(request)
                .thenApply(directories -> new DescribeLogDirsResponseData()
                        .setResults(directories.stream()
                                .map(directory -> result(directory, isSelected))
                                .toList()));
    }

    private static DescribeLogDirsResult result(DirectoryUsage directory, Predicate<PartitionId> isSelected) {
        Map<String, DescribeLogDirsTopic> topics = new TreeMap<>();
        directory.replicaBytes().forEach((id, bytes) -> {
            if (isSelected.test(id)) {
                topics.computeIfAbsent(id.topic(), name -> new DescribeLogDirsTopic().setName(name))
                        .partitions()
                        .add(new DescribeLogDirsPartition()
                                .setPartitionIndex(id.partition())
                                .setPartitionSize(bytes));
            }
        });
        return new DescribeLogDirsResult()
                .setLogDir(path(directory))
                .setTopics(List.copyOf(topics.values()))
                .setTotalBytes(directory.status().getTotalBytes())
                .setUsableBytes(directory.status().getUsableBytes());
    }

    private static CompletableFuture<AlterReplicaLogDirsResponseData> alter(
            KafkaRequest request, AlterReplicaLogDirsRequestData body) {
        Map<TopicPartition, String> wanted = new AlterReplicaLogDirsRequest(body, request.version()).partitionDirs();
        return request.api().cluster().checkPlacement(request).thenApply(directories -> {
            Map<String, AlterReplicaLogDirTopicResult> topics = new TreeMap<>();
            wanted.forEach((id, path) -> {
                Errors error = check(directories, new PartitionId(id.topic(), id.partition()), path);
                topics.computeIfAbsent(id.topic(), name -> new AlterReplicaLogDirTopicResult().setTopicName(name))
                        .partitions()
                        .add(new AlterReplicaLogDirPartitionResult()
                                .setPartitionIndex(id.partition())
                                .setErrorCode(error.code()));
            });
            return new AlterReplicaLogDirsResponseData().setResults(List.copyOf(topics.values()));
        });
    }

    /** After REPLICA_NOT_AVAILABLE, the reassignment tool asks again until the new replica exists. */
    private static Errors check(List<DirectoryUsage> directories, PartitionId partition, String wanted) {
        if (directories.stream().noneMatch(directory -> path(directory).equals(wanted))) {
            return Errors.LOG_DIR_NOT_FOUND;
        }
        return directories.stream()
                .filter(directory -> directory.replicaBytes().containsKey(partition))
                .map(directory -> path(directory).equals(wanted) ? Errors.NONE : Errors.POLICY_VIOLATION)
                .findFirst()
                .orElse(Errors.REPLICA_NOT_AVAILABLE);
    }

    private static String path(DirectoryUsage directory) {
        return Path.of(directory.status().getPath()).toAbsolutePath().toString();
    }
}
