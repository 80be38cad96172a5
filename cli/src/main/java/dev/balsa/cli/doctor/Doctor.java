package dev.balsa.cli.doctor;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.KafkaProbe;
import java.util.Comparator;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Checks the bootstrap addresses in parallel, and then all that they advertise. */
final class Doctor {

    private final ClientSettings client;
    private final KafkaProbe kafka = ServiceLoader.load(KafkaProbe.class)
            .findFirst()
            .orElseThrow(() -> new IllegalStateException("balsa-kafka is missing from the class path"));

    Doctor(ClientSettings client) {
        this.client = client;
    }

    List<Diagnosis> examine(List<String> bootstrap) {
        List<Diagnosis> results = checkAll(bootstrap.stream().map(address -> new Target(address, null)));
        return results.stream()
                .filter(Diagnosis.Passed.class::isInstance)
                .map(Diagnosis.Passed.class::cast)
                .max(Comparator.comparingInt(passed -> passed.view().addresses().size()))
                .map(best -> Stream.concat(
                                results.stream().map(other -> compare(other, best)),
                                checkAll(advertised(best)).stream())
                        .toList())
                .orElse(results);
    }

    /** A client uses any of its bootstrap addresses, so they have to be equivalent. */
    private static Diagnosis compare(Diagnosis diagnosis, Diagnosis.Passed reference) {
        if (!(diagnosis instanceof Diagnosis.Passed passed)) {
            return diagnosis;
        }
        boolean isSameCluster =
                passed.view().clusterId().equals(reference.view().clusterId());
        if (isSameCluster
                && passed.view().addresses().values().stream()
                        .anyMatch(address -> !address.isEmpty()
                                && reference.view().addresses().containsValue(address))) {
            return passed;
        }
        return new Diagnosis.Failed(
                passed.target(),
                new StepFailure(
                        Step.IDENTITY,
                        "the address leads to another " + (isSameCluster ? "listener" : "cluster") + " than "
                                + reference.target().address(),
                        "remove one of them from --bootstrap"));
    }

    private Stream<Target> advertised(Diagnosis.Passed bootstrap) {
        if (client.isSingleAddress() && bootstrap.protocol() == ListenerProtocol.GRPC) {
            return Stream.empty();
        }
        return bootstrap.view().addresses().entrySet().stream()
                .map(broker -> new Target(
                        broker.getValue(), new Target.Source(broker.getKey(), bootstrap.protocol(), bootstrap.view())));
    }

    private List<Diagnosis> checkAll(Stream<Target> targets) {
        List<CompletableFuture<Diagnosis>> running = targets.map(
                        target -> new AddressCheck(target, client, kafka).start())
                .toList();
        return running.stream().map(CompletableFuture::join).toList();
    }
}
