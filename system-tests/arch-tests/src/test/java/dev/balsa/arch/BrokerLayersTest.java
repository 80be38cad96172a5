package dev.balsa.arch;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasName;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Layering within the broker: state machines are independent of each other, and gRPC stays at the edge. */
class BrokerLayersTest {
    private static final String COMPOSITION_ROOT = "dev.balsa.broker.server";
    private static final String API = "dev.balsa.broker.api..";
    private static final String MESSAGES = "dev.balsa.proto.v1";
    private static final String GRPC = "dev.balsa.broker.grpc..";
    private static final String PEER = "dev.balsa.broker.peer";
    private static final String TRANSPORT = "dev.balsa.broker.peer.transport";
    private static final String PROTOCOL = "dev.balsa.broker.peer.protocol..";
    private static final String SECURITY = "dev.balsa.broker.security";
    private static final String HTTP = "dev.balsa.broker.http";
    private static final String LISTENER = "dev.balsa.broker.http.listener";
    private static final String METRICS = "dev.balsa.broker.http.metrics";

    /** The top-level packages, from the highest layer to the lowest. */
    private static final List<List<String>> LAYERS = List.of(
            List.of("server"),
            List.of("http"),
            List.of("grpc"),
            List.of("bootstrap"),
            List.of("peer"),
            List.of("backup"),
            List.of("api"),
            List.of("cluster"),
            List.of("partition", "coordinator", "controller"),
            List.of("replication"),
            List.of("metadata"),
            List.of("security"),
            List.of("limit", "objectstore"),
            List.of("config", "coverage", "error", "fault"));

    @Test
    void everyPackageIsInALayer() {
        classes()
                .that()
                .resideInAPackage(Product.BROKER)
                .should()
                .resideInAnyPackage(packagesOf(LAYERS).toArray(String[]::new))
                .check(Product.CLASSES);
    }

    /** Also keeps the packages of one layer, such as the state machines, independent of each other. */
    @Test
    void eachPackageUsesOnlyLowerLayers() {
        for (int layer = 1; layer < LAYERS.size(); layer++) {
            List<List<String>> notBelow = LAYERS.subList(0, layer + 1);
            for (String own : packagesOf(List.of(LAYERS.get(layer))).toList()) {
                noClasses()
                        .that()
                        .resideInAPackage(own)
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(packagesOf(notBelow)
                                .filter(other -> !other.equals(own))
                                .toArray(String[]::new))
                        .check(Product.CLASSES);
            }
        }
    }

    private static Stream<String> packagesOf(List<List<String>> layers) {
        return layers.stream().flatMap(List::stream).map(name -> "dev.balsa.broker." + name + "..");
    }

    /** These share a top-level package with code that serves requests, but only carry bytes or verify peers. */
    @Test
    void transportAndBootstrapKnowNoRequestsOrStateMachines() {
        noClasses()
                .that()
                .resideInAnyPackage(TRANSPORT, "dev.balsa.broker.bootstrap")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packagesOf(List.of(List.of("api", "partition", "coordinator", "controller")))
                        .toArray(String[]::new))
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
                .haveNameNotMatching("dev\\.balsa\\.broker\\.(server\\.FaultInjection|api\\.admin\\.FaultApi)(\\$.*)?")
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

    /** The messages of {@code balsa.v1} may serve as values. */
    @Test
    void applicationLayerIsIndependentOfTransports() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .should()
                .dependOnClassesThat(JavaClass.Predicates.resideInAnyPackage(
                                "io.grpc..", "io.netty..", "com.google..", "dev.balsa.proto..")
                        .and(JavaClass.Predicates.resideOutsideOfPackages(MESSAGES, "com.google.protobuf"))
                        .or(areGeneratedStubs()))
                .check(Product.CLASSES);
    }

    /** Abstract methods are callbacks, whose exceptions the API turns into failed futures. */
    @Test
    void apiMethodsThatReturnFuturesDoNotThrow() {
        noMethods()
                .that()
                .areDeclaredInClassesThat()
                .resideInAPackage(API)
                .and()
                .haveRawReturnType(CompletableFuture.class)
                .and()
                .areNotPrivate()
                .and()
                .doNotHaveModifier(JavaModifier.ABSTRACT)
                .should()
                .declareThrowableOfType(DescribedPredicate.alwaysTrue())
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
    void consoleOnlyServesFiles() {
        noClasses()
                .that()
                .resideInAPackage(Product.CONSOLE)
                .should()
                .dependOnClassesThat(JavaClass.Predicates.resideInAPackage("dev.balsa..")
                        .and(JavaClass.Predicates.resideOutsideOfPackages(
                                Product.CONSOLE, HTTP, "dev.balsa.broker.config")))
                .check(Product.CLASSES);
    }

    @Test
    void kafkaListenerUsesOnlyTheApplicationLayerAndValues() {
        DescribedPredicate<JavaClass> components = JavaClass.Predicates.resideInAPackage("dev.balsa..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        Product.KAFKA, Product.COMMON, MESSAGES, API, LISTENER, "dev.balsa.broker.error", SECURITY))
                .and(HasName.Predicates.nameMatching("(?!.*[.](AuditLog|Bytes|GroupTopic)$).*"))
                .and(DescribedPredicate.describe("are components", type -> isComponent(type) && !type.isInterface()));
        noClasses()
                .that()
                .resideInAPackage(Product.KAFKA)
                .should()
                .dependOnClassesThat(components
                        .or(JavaClass.Predicates.resideInAnyPackage(
                                "com.google.protobuf..", GRPC, PEER, COMPOSITION_ROOT))
                        .or(areGeneratedStubs()))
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
