package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.chaos.coverage.Invariant;
import java.util.HashMap;
import java.util.Map;

/** Checks the state of each broker that no request shows. */
record BrokerChecks(SimulatedCluster cluster) implements Workload {
    @Override
    public void check() {
        cluster.machines().forEach(SimulatedMachine::checkQuarantine);
        // Each machine checks it after every event.
        cluster.world().coverage().count(Invariant.NO_HALT);
        checkSecurityImages();
    }

    /** Only the controller's image is read through the API, but every broker enforces its own. */
    private void checkSecurityImages() {
        Map<Long, SecurityImage> byVersion = new HashMap<>();
        for (SimulatedMachine machine : cluster.machines()) {
            MetadataImage image = machine.image();
            SecurityImage other = byVersion.putIfAbsent(image.version(), image.security());
            cluster.world().coverage().count(Invariant.SECURITY, other == null ? 0 : 1);
            if (other != null && !other.equals(image.security())) {
                throw Invariant.SECURITY.violation("At index " + image.version() + ", broker " + machine.id() + " has "
                        + image.security() + " and another has " + other);
            }
        }
    }
}
