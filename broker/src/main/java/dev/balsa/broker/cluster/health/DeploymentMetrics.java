package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Counts the problems of racks, addresses and certificates that this node can find without asking the others. */
public record DeploymentMetrics(int brokerId, RackHealth racks, AddressHealth addresses, CertificateHealth certificates)
        implements MetricSource {

    private static final List<String> KINDS = List.of(
            RackHealth.DEPENDENCY,
            RackHealth.MISSING,
            AddressHealth.UNUSABLE,
            AddressHealth.SUSPICIOUS,
            AddressHealth.LISTENERS_DIFFER,
            CertificateHealth.INVALID,
            CertificateHealth.FILES_UNUSABLE,
            CertificateHealth.HOST_MISMATCH,
            CertificateHealth.CHAIN_INCOMPLETE);

    @Override
    public void collect(Samples samples) {
        MetadataImage image = addresses.metadata().image();
        List<String> found = Stream.of(
                        racks.check(image),
                        AddressHealth.check(image),
                        addresses.checkBroker(brokerId),
                        certificates.checkBroker(brokerId))
                .flatMap(List::stream)
                .map(Problem::kind)
                .toList();
        KINDS.forEach(kind -> samples.add(Metric.DEPLOYMENT_PROBLEMS, Collections.frequency(found, kind), kind));
    }
}
