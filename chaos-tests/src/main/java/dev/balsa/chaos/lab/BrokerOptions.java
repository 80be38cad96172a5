package dev.balsa.chaos.lab;

import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.chaos.net.BrokerNetwork;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.SessionReader;
import dev.balsa.chaos.workload.TieredTopics;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The one source of the configuration files of a cluster under test. */
record BrokerOptions(LabSettings settings, BrokerNetwork network, LabSecurity security) {
    private static final int CONTROLLERS = 3;

    /** Journals are small enough to be recycled many times per minute. */
    private static final Map<String, String> COMMON = Map.of(
            "journal.file.bytes", "8MiB",
            "journal.files", "4",
            "replica.copy.min.lag.bytes", "16KiB",
            "shutdown.timeout.ms", "3000");

    /** @throws IllegalStateException if two sources need different values of one option */
    List<String> lines(int id, Path data, Misconfiguration mistake) {
        int controllers = Math.min(CONTROLLERS, settings.brokers());
        Map<String, String> all = new TreeMap<>(COMMON);
        String[] buffered = BrokerDisk.BUFFERED_JOURNAL_OPTION.split("=", 2);
        add(all, Map.of(buffered[0], buffered[1]));
        add(all, Map.of("node.id", Integer.toString(id), "broker.rack", SessionReader.rackOf(id)));
        add(all, Map.of("process.roles", id <= controllers ? "controller,broker" : "broker"));
        add(all, Map.of("log.dir", data.toString()));
        add(all, mistake.options(id, controllers, network::endpoint, network::peerEndpoint));
        add(all, security.broker());
        if (!settings.hasFullSegments()) {
            // Segments then roll within a short run.
            add(all, Map.of("segment.bytes", "4MiB"));
        }
        if (settings.hasStore()) {
            // The URI of a directory ends with a slash, but the link is missing during an outage.
            String path = settings.storeLink().toUri().getRawPath().replaceFirst("/$", "");
            add(all, TieredTopics.brokerOptions("file:" + path));
        }
        if (settings.loads().contains(LoadKind.COMPACTION) || settings.loads().contains(LoadKind.MIRROR)) {
            add(all, CompactionLoad.BROKER_OPTIONS);
        }
        if (settings.loads().stream().anyMatch(LoadKind::usesKafkaListener)) {
            add(all, Map.of("kafka.listener", network.kafkaEndpoint(id)));
            // Every new coordinator restarts the sessions, so under frequent faults a long one would never expire.
            add(all, Map.of("group.consumer.session.timeout.ms", "6000"));
        }
        return all.entrySet().stream()
                .map(option -> option.getKey() + "=" + option.getValue().replace("\\", "\\\\"))
                .toList();
    }

    private static void add(Map<String, String> all, Map<String, String> options) {
        options.forEach((name, value) -> {
            String earlier = all.put(name, value);
            if (earlier != null && !earlier.equals(value)) {
                throw new IllegalStateException("the run needs both " + earlier + " and " + value + " for " + name);
            }
        });
    }
}
