package dev.balsa.arch;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import org.junit.jupiter.api.Test;

/** The allowed dependencies between modules. */
class ModuleDependencyTest {
    private static final String[] LOG_INTERFACE = {
        "dev.balsa.log", "dev.balsa.log.entry", "dev.balsa.log.io", "dev.balsa.log.schedule"
    };
    private static final DescribedPredicate<JavaClass> LOG_INTERNALS = JavaClass.Predicates.resideInAPackage(
                    Product.LOG)
            .and(JavaClass.Predicates.resideOutsideOfPackages(LOG_INTERFACE));

    @Test
    void commonDependsOnlyOnProto() {
        noClasses()
                .that()
                .resideInAnyPackage(Product.COMMON, Product.GENERATED)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        Product.RAFT, Product.LOG, Product.CLIENT, Product.BROKER, Product.SIMULATION, Product.CLI)
                .check(Product.CLASSES);
    }

    /** Most of these classes are in lib/tools, which is not on the class path of a broker. */
    @Test
    void productionCodeDoesNotDependOnTestTools() {
        String tools = "dev[.]balsa[.](simulation|mutation|testing|log[.]crash)[.].*";
        noClasses()
                .that()
                .haveNameNotMatching(tools)
                .should()
                .dependOnClassesThat()
                .haveNameMatching(tools)
                .check(Product.CLASSES);
    }

    @Test
    void subcommandsDoNotDependOnTheRootCommand() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("dev.balsa.cli.Balsa")
                .check(Product.CLASSES);
    }

    @Test
    void channelsComeFromOneFactory() {
        noClasses()
                .that()
                .doNotHaveSimpleName("GrpcChannels")
                .should()
                .callMethodWhere(DescribedPredicate.describe(
                        "creates a channel builder",
                        call -> call.getTarget()
                                .getFullName()
                                .matches("io[.]grpc[.].*(ChannelBuilder[.]for|newChannelBuilder).*")))
                .check(Product.CLASSES);
    }

    @Test
    void clientDependsOnlyOnCommonAndProto() {
        noClasses()
                .that()
                .resideInAPackage(Product.CLIENT)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(Product.RAFT, Product.LOG, Product.BROKER, Product.SIMULATION, Product.CLI)
                .check(Product.CLASSES);
    }

    @Test
    void logStoreHasNoNetworkDependency() {
        noClasses()
                .that()
                .resideInAPackage(Product.LOG)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        Product.COMMON,
                        Product.GENERATED,
                        Product.CLIENT,
                        Product.BROKER,
                        Product.SIMULATION,
                        Product.CLI,
                        "io.grpc..",
                        "com.google.protobuf..")
                .check(Product.CLASSES);
    }

    @Test
    void logStoreUsesOnlyRaftLogAndPorts() {
        noClasses()
                .that()
                .resideInAPackage(Product.LOG)
                .should()
                .dependOnClassesThat(internalToRaft())
                .check(Product.CLASSES);
    }

    /** Only the offline tools ({@code balsa log}), the fault harness and the benchmarks may use its internals. */
    @Test
    void logStoreIsUsedThroughItsInterface() {
        noClasses()
                .that()
                .resideOutsideOfPackages(Product.LOG, "dev.balsa.cli.log..", "dev.balsa.chaos..", "dev.balsa.bench..")
                .should()
                .dependOnClassesThat(LOG_INTERNALS)
                .check(Product.CLASSES);
    }

    /** The implementation depends on the interface, whose only entry points to it are the two classes named here. */
    @Test
    void logInterfaceDoesNotDependOnItsImplementation() {
        noClasses()
                .that()
                .resideInAnyPackage(LOG_INTERFACE)
                .and()
                .doNotHaveSimpleName("LogDirectories")
                .and()
                .doNotHaveSimpleName("SegmentFormat")
                .should()
                .dependOnClassesThat(LOG_INTERNALS)
                .check(Product.CLASSES);
    }

    @Test
    void brokerDoesNotDependOnClientSimulationOrCli() {
        noClasses()
                .that()
                .resideInAPackage(Product.BROKER)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(Product.CLIENT, Product.SIMULATION, Product.CLI)
                .check(Product.CLASSES);
    }

    @Test
    void nothingDependsOnTheConsole() {
        noClasses()
                .that()
                .resideOutsideOfPackage(Product.CONSOLE)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(Product.CONSOLE)
                .check(Product.CLASSES);
    }

    /** The codec is no public API of kafka-clients, so an upgrade of that library must concern one module only. */
    @Test
    void kafkaStaysInItsModule() {
        noClasses()
                .that()
                .resideOutsideOfPackage(Product.KAFKA)
                .and()
                .haveNameNotMatching("dev[.]balsa[.]mirror[.]Kafka.*")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(Product.KAFKA, "org.apache.kafka..")
                .check(Product.CLASSES);
    }

    @Test
    void mirrorIsAClientOfBothClusters() {
        noClasses()
                .that()
                .resideInAPackage("dev.balsa.mirror..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        Product.RAFT,
                        Product.LOG,
                        Product.BROKER,
                        Product.KAFKA,
                        Product.CLI,
                        "org.apache.kafka..internal*..",
                        "org.apache.kafka.common.message..",
                        "org.apache.kafka.common.protocol..",
                        "org.apache.kafka.common.requests..")
                .check(Product.CLASSES);
    }

    /** A broker loads the AWS SDK only for an S3 store. */
    @Test
    void s3StaysInItsModule() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.balsa.s3..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("dev.balsa.s3..", "software.amazon..")
                .check(Product.CLASSES);
    }

    /** Ports and their values are interfaces, records and enums; plain classes are implementation. */
    private static DescribedPredicate<JavaClass> internalToRaft() {
        return DescribedPredicate.describe("are internal to raft", type -> {
            JavaClass element = type.getBaseComponentType();
            String name = element.getPackageName();
            if (!name.startsWith("dev.balsa.raft.") || isUnder(name, "log") || isUnder(name, "membership")) {
                return false;
            }
            boolean mayHoldPorts = isUnder(name, "core") || isUnder(name, "runtime");
            boolean isPortOrValue = element.isInterface()
                    || element.isRecord()
                    || element.isEnum()
                    || element.isAssignableTo(Throwable.class);
            return !(mayHoldPorts && isPortOrValue && element.getModifiers().contains(JavaModifier.PUBLIC));
        });
    }

    private static boolean isUnder(String packageName, String part) {
        String root = "dev.balsa.raft." + part;
        return packageName.equals(root) || packageName.startsWith(root + ".");
    }
}
