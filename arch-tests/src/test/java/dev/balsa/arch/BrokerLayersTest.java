package dev.balsa.arch;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.properties.HasName;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Layering within the broker: state machines are independent of each other, and gRPC stays at the edge. */
class BrokerLayersTest {
    private static final String COMPOSITION_ROOT = "dev.balsa.broker.server";
    private static final String API = "dev.balsa.broker.api..";
    private static final String GRPC = "dev.balsa.broker.grpc..";
    private static final String PEER = "dev.balsa.broker.peer";
    private static final String TRANSPORT = "dev.balsa.broker.peer.transport";
    private static final String PROTOCOL = "dev.balsa.broker.protocol..";
    private static final String SECURITY = "dev.balsa.broker.security";
    private static final String HTTP = "dev.balsa.broker.http";
    private static final String LISTENER = "dev.balsa.broker.listener";
    private static final String METRICS = "dev.balsa.broker.metrics";
    private static final List<String> STATE_MACHINES =
            List.of("dev.balsa.broker.partition..", "dev.balsa.broker.coordinator..", "dev.balsa.broker.controller..");

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void stateMachinesAreIndependent(int index) {
        String one = STATE_MACHINES.get(index);
        String[] others =
                STATE_MACHINES.stream().filter(machine -> !machine.equals(one)).toArray(String[]::new);
        noClasses()
                .that()
                .resideInAPackage(one)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(others)
                .check(Product.CLASSES);
    }

    @Test
    void nothingDependsOnTheCompositionRoot() {
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .and()
                .resideOutsideOfPackage(COMPOSITION_ROOT)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(COMPOSITION_ROOT)
                .check(Product.CLASSES);
    }

    /** An allowlist, so that a new package is below the state machines unless it is named here. */
    @Test
    void onlyUpperLayersDependOnStateMachines() {
        String[] machines = STATE_MACHINES.toArray(String[]::new);
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .and()
                .resideOutsideOfPackages(machines)
                .and()
                .resideOutsideOfPackages(
                        COMPOSITION_ROOT,
                        GRPC,
                        PEER,
                        API,
                        METRICS,
                        "dev.balsa.broker.replica",
                        "dev.balsa.broker.cluster.health",
                        "dev.balsa.broker.cluster.recovery")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(machines)
                .check(Product.CLASSES);
    }

    @Test
    void onlyTheEdgeTouchesGeneratedStubs() {
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .and()
                .resideOutsideOfPackages(COMPOSITION_ROOT, GRPC, PEER, TRANSPORT)
                .should()
                .dependOnClassesThat(areGeneratedStubs())
                .check(Product.CLASSES);
    }

    /**
     * Fault injection must not run when disabled, so it is reachable only through the classes that check the option.
     * Front ends only describe faults.
     */
    @Test
    void onlyWiringAndFaultApiInjectFaults() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.balsa.broker.fault..")
                .and()
                .haveNameNotMatching("dev\\.balsa\\.broker\\.(server\\.FaultInjection|api\\.FaultApi)(\\$.*)?")
                .should()
                .dependOnClassesThat(JavaClass.Predicates.resideInAPackage("dev.balsa.broker.fault..")
                        .and(HasName.Predicates.nameMatching("(?!.*[.]Fault([$].*)?$).*")))
                .check(Product.CLASSES);
    }

    /** Lower layers expose plain values, so that they and the simulator do not depend on these libraries. */
    @ParameterizedTest
    @CsvSource({"io.prometheus..," + METRICS, "org.eclipse.jetty..," + HTTP})
    void monitoringLibrariesStayInOnePackage(String library, String owner) {
        noClasses()
                .that()
                .resideInAnyPackage(Product.BROKER, Product.RAFT, Product.LOG)
                .and()
                .resideOutsideOfPackage(owner)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library)
                .check(Product.CLASSES);
    }

    @Test
    void applicationLayerIsIndependentOfWireProtocols() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.grpc..",
                        "io.netty..",
                        "com.google..",
                        "dev.balsa.proto..",
                        COMPOSITION_ROOT,
                        GRPC,
                        PEER,
                        TRANSPORT,
                        PROTOCOL)
                .check(Product.CLASSES);
    }

    @Test
    void lowerLayersDoNotCallTheApplicationLayerOrFrontEnds() {
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .and()
                .resideOutsideOfPackages(COMPOSITION_ROOT, API, GRPC, PEER, PROTOCOL, HTTP, LISTENER, METRICS)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(API, GRPC, PEER, PROTOCOL, HTTP, LISTENER, METRICS)
                .check(Product.CLASSES);
    }

    /**
     * Records and enums of lower layers appear in API signatures. Everything with behavior is reached through the
     * API.
     */
    @Test
    void frontEndUsesOnlyValuesFromLowerLayers() {
        DescribedPredicate<JavaClass> components = JavaClass.Predicates.resideInAnyPackage(
                        Product.BROKER, "dev.balsa.raft..", "dev.balsa.log..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        API, GRPC, PEER, PROTOCOL, SECURITY, "dev.balsa.broker.error..", "dev.balsa.broker.fault.."))
                .and(DescribedPredicate.describe("are components", BrokerLayersTest::isComponent));
        noClasses()
                .that()
                .resideInAPackage(GRPC)
                .should()
                .dependOnClassesThat(components)
                .check(Product.CLASSES);
    }

    @Test
    void consoleUsesOnlyTheApplicationLayerAndValues() {
        DescribedPredicate<JavaClass> components = JavaClass.Predicates.resideInAPackage("dev.balsa..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        Product.CONSOLE,
                        Product.COMMON,
                        API,
                        HTTP,
                        "dev.balsa.broker.error",
                        "dev.balsa.broker.config"))
                .and(HasName.Predicates.nameMatching("(?!.*[.]Fault$).*"))
                .and(DescribedPredicate.describe("are components", BrokerLayersTest::isComponent));
        noClasses()
                .that()
                .resideInAPackage(Product.CONSOLE)
                .should()
                .dependOnClassesThat(components.or(JavaClass.Predicates.resideInAnyPackage(
                        "io.grpc..", "com.google.protobuf..", GRPC, PEER, COMPOSITION_ROOT)))
                .check(Product.CLASSES);
    }

    @Test
    void kafkaListenerUsesOnlyTheApplicationLayerAndValues() {
        DescribedPredicate<JavaClass> components = JavaClass.Predicates.resideInAPackage("dev.balsa..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        Product.KAFKA,
                        Product.COMMON,
                        API,
                        LISTENER,
                        "dev.balsa.broker.error",
                        "dev.balsa.broker.security.."))
                .and(HasName.Predicates.nameMatching("(?!.*[.](AuditLog|Bytes|FeatureLevel|GroupTopic)$).*"))
                .and(DescribedPredicate.describe("are components", type -> isComponent(type) && !type.isInterface()));
        noClasses()
                .that()
                .resideInAPackage(Product.KAFKA)
                .should()
                .dependOnClassesThat(components.or(
                        JavaClass.Predicates.resideInAnyPackage("com.google.protobuf..", GRPC, PEER, COMPOSITION_ROOT)))
                .check(Product.CLASSES);
    }

    private static boolean isComponent(JavaClass type) {
        JavaClass element = type.getBaseComponentType();
        return !element.isRecord()
                && !element.isEnum()
                && !List.of("MonotonicClock", "EventLoops", "TopicName").contains(element.getSimpleName());
    }

    private static DescribedPredicate<JavaClass> areGeneratedStubs() {
        return DescribedPredicate.describe("are generated gRPC stubs", type -> {
            String outermost = type.getBaseComponentType().getName().split("\\$", 2)[0];
            return outermost.startsWith("dev.balsa.") && outermost.endsWith("Grpc");
        });
    }
}
