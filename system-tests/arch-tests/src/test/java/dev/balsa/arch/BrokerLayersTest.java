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
    /** The application layer, with the APIs of the features. */
    private static final DescribedPredicate<JavaClass> API = JavaClass.Predicates.resideInAnyPackage(
                    "dev.balsa.broker.api..", "dev.balsa.broker.frontend", "dev.balsa.broker.queue.api")
            .or(JavaClass.Predicates.simpleName("BackupApi"))
            .or(HasName.Predicates.nameMatching(".*[.]broker[.]mirror[.]\\w+Api"));

    private static final String MESSAGES = "dev.balsa.proto.v1";
    private static final String GRPC = "dev.balsa.broker.grpc..";
    private static final String PEER = "dev.balsa.broker.peer";
    private static final String TRANSPORT = "dev.balsa.broker.peer.transport";
    private static final String SECURITY = "dev.balsa.broker.security";
    private static final String HTTP = "dev.balsa.broker.http";
    private static final String LISTENER = "dev.balsa.broker.http.listener";
    private static final String METRICS = "dev.balsa.broker.http.metrics";

    /** The packages that may make and serve calls between brokers. */
    private static final String[] PEER_CALLERS = packagesOf(
                    List.of(List.of("frontend", "api", "cluster", "queue", "tiering", "backup", "mirror")))
            .toArray(String[]::new);

    /** The top-level packages, from the highest layer to the lowest. */
    private static final List<List<String>> LAYERS = List.of(
            List.of("server"),
            List.of("http"),
            List.of("grpc"),
            List.of("bootstrap"),
            List.of("frontend"),
            List.of("backup"),
            List.of("queue", "tiering", "mirror"),
            List.of("api"),
            List.of("cluster"),
            List.of("peer"),
            List.of("partition", "coordinator", "controller"),
            List.of("replication"),
            List.of("metadata"),
            List.of("security"),
            List.of("limit", "metric", "objectstore"),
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

    /** These only carry bytes or verify peers. */
    @Test
    void peerAndBootstrapKnowNoRequestsOrStateMachines() {
        noClasses()
                .that()
                .resideInAnyPackage(PEER, TRANSPORT, "dev.balsa.broker.bootstrap")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packagesOf(List.of(List.of("api", "partition", "coordinator", "controller")))
                        .toArray(String[]::new))
                .check(Product.CLASSES);
    }

    @Test
    void onlyTheEdgeAndThePeerCallersTouchGeneratedStubs() {
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .and()
                .resideOutsideOfPackages(COMPOSITION_ROOT, GRPC, TRANSPORT)
                .and()
                .resideOutsideOfPackages(PEER_CALLERS)
                .should()
                .dependOnClassesThat(areGeneratedStubs())
                .check(Product.CLASSES);
    }

    /**
     * A stub or channel of their own would bypass the cluster check and the mapping of failures in {@code PeerCalls}.
     * They only take the descriptors of methods from the generated classes.
     */
    @Test
    void peerCallersOnlyNameMethods() {
        noClasses()
                .that()
                .resideInAnyPackage(PEER_CALLERS)
                .should()
                .dependOnClassesThat(JavaClass.Predicates.resideInAPackage("io.grpc..")
                        .and(DescribedPredicate.not(JavaClass.Predicates.simpleName("MethodDescriptor")))
                        .or(areGeneratedStubs().and(JavaClass.Predicates.NESTED_CLASSES)))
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

    /** Protobuf messages may serve as values. {@link #peerCallersOnlyNameMethods} covers gRPC. */
    @Test
    void applicationLayerIsIndependentOfTransports() {
        noClasses()
                .that(API)
                .should()
                .dependOnClassesThat(
                        JavaClass.Predicates.resideInAnyPackage("io.netty..", "com.google..", "dev.balsa.proto..")
                                .and(JavaClass.Predicates.resideOutsideOfPackages(
                                        MESSAGES, "dev.balsa.proto.internal.v1", "com.google.protobuf")))
                .check(Product.CLASSES);
    }

    /** Abstract methods are callbacks, whose exceptions the API turns into failed futures. */
    @Test
    void apiMethodsThatReturnFuturesDoNotThrow() {
        noMethods()
                .that()
                .areDeclaredInClassesThat(API)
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
                .and(DescribedPredicate.not(API))
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        GRPC, PEER, SECURITY, "dev.balsa.broker.error..", "dev.balsa.broker.fault.."))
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
                .and(DescribedPredicate.not(API))
                .and(JavaClass.Predicates.resideOutsideOfPackages(
                        Product.KAFKA, Product.COMMON, MESSAGES, LISTENER, "dev.balsa.broker.error", SECURITY))
                .and(HasName.Predicates.nameMatching(
                        "(?!.*[.](AuditLog|Bytes|ConsumerEncoding|GroupTopic|TopicOption)$).*"))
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
