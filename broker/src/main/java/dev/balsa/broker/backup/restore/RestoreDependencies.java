package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.backup.ControlThread;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.objectstore.ObjectStorage;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * What the active controller needs for a restore.
 *
 * @param isAlive tests a broker id
 * @param batchLimits by broker id
 * @param ids supplies random values
 */
public record RestoreDependencies(
        ObjectStorage objects,
        MetadataSource metadata,
        KnownLeaders leaders,
        IntPredicate isAlive,
        IntFunction<BatchLimit> batchLimits,
        RestorePeers peers,
        ControllerCommand.CreateInternalTopic groupTopic,
        ControllerCommand.CreateInternalTopic transactionTopic,
        boolean enforcesAcls,
        OptionCatalog options,
        Supplier<UUID> ids,
        ControlThread thread) {
    /** The ids of the brokers that can host replicas. */
    List<Integer> brokers() {
        return metadata.image().brokers().values().stream()
                .filter(broker -> !broker.controllerOnly())
                .map(BrokerRegistration::id)
                .toList();
    }
}
