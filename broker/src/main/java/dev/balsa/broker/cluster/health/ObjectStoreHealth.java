package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreStats.Outage;
import dev.balsa.common.config.ConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Checks the object store that the features share, from the results of earlier requests. A failure is an error if it
 * keeps clients from reading records, and otherwise a warning.
 */
public record ObjectStoreHealth(ObjectStorage objects, List<User> users) implements HealthCheck {
    /** A feature that keeps data in the store. Thread-safe; never blocks. */
    public interface User {
        /** The failure of a store that no feature needs is not reported. */
        boolean needsStore();

        /** Whether this broker serves records that it can read only from the store. */
        default boolean servesRemoteRecords() {
            return false;
        }

        /** Describes a read for a client that keeps failing. */
        default Optional<String> failingRead() {
            return Optional.empty();
        }

        /** Returns problems that a failure of the store would explain, so they are reported only while it works. */
        default List<Problem> checkWhileStoreWorks() {
            return List.of();
        }
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        return failure(brokerId)
                .map(List::of)
                .orElseGet(() -> users.stream()
                        .flatMap(user -> user.checkWhileStoreWorks().stream())
                        .toList());
    }

    /** Returns why this broker cannot use the store, provided that a feature needs it. */
    public Optional<Problem> failure(int brokerId) {
        if (users.stream().noneMatch(User::needsStore)) {
            return Optional.empty();
        }
        Optional<Outage> outage = objects.stats().outage();
        // A probe that succeeds does not outweigh a consumer that is stuck.
        Optional<String> readFailure = objects.url().isEmpty()
                ? Optional.of("it has none; set object.store.url and restart it")
                : users.stream()
                        .flatMap(user -> user.failingRead().stream())
                        .findFirst()
                        .or(() -> outage.filter(Outage::affectsReads).map(Outage::message));
        boolean affectsClients = readFailure.isPresent() && users.stream().anyMatch(User::servesRemoteRecords);
        return readFailure
                .or(() -> outage.map(Outage::message))
                .map(cause -> new Problem(
                        affectsClients ? Problem.Severity.ERROR : Problem.Severity.WARNING,
                        "OBJECT_STORE_UNAVAILABLE",
                        brokerId,
                        "broker " + brokerId + " cannot use the object store, so "
                                + (affectsClients ? "reads of tiered records fail: " : "uploads and backups fail: ")
                                + cause));
    }

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        Map<String, Map<String, List<Integer>>> nodesByValue = new TreeMap<>();
        cluster.reports()
                .forEach((id, report) -> report.storeOptions()
                        .forEach((name, value) -> nodesByValue
                                .computeIfAbsent(name, _ -> new TreeMap<>())
                                .computeIfAbsent(value, _ -> new ArrayList<>())
                                .add(id)));
        List<Problem> problems = new ArrayList<>();
        nodesByValue.forEach((name, values) -> {
            if (values.size() > 1) {
                String nodes = values.entrySet().stream()
                        .map(value -> "'" + value.getKey() + "' on " + value.getValue())
                        .collect(Collectors.joining(", "));
                problems.add(Problem.warning(
                        "STORE_OPTIONS_DIFFER",
                        Problem.CLUSTER,
                        name + " differs between the nodes (" + nodes
                                + "); set the same value on all, and restart them"));
            }
        });
        if (cluster.image().isStoreFrozen()) {
            problems.add(Problem.warning("STORE_FROZEN", Problem.CLUSTER, DynamicOptions.FROZEN_MESSAGE));
        }
        return problems;
    }

    /** Returns {@link BrokerReport#storeOptions}. */
    static Map<String, String> options(BrokerConfig config, MetadataImage image) {
        Map<String, String> options = new TreeMap<>();
        for (ConfigKey<?> key : config.catalog().file()) {
            if (key.name().startsWith("object.store.") || key.name().startsWith("backup.")) {
                Object value = config.get(key);
                options.put(key.name(), value instanceof Optional<?> _ ? config.text(key) : value.toString());
            }
        }
        image.configs(ConfigScope.CLUSTER).keySet().forEach(options::remove);
        return options;
    }
}
