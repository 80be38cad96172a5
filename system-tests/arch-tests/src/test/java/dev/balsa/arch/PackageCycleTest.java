package dev.balsa.arch;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The packages of a module form layers. */
class PackageCycleTest {
    @ParameterizedTest
    @ValueSource(strings = {"common", "raft", "simulation", "log", "client", "broker", "cli"})
    void packagesOfAModuleHaveNoCycle(String module) {
        slices().matching("dev.balsa." + module + ".(*)..")
                .should()
                .beFreeOfCycles()
                .check(Product.CLASSES);
    }

    /** {@code BrokerApi} gathers the subpackages of {@code api}, which use the other types of its package. */
    @Test
    void brokerSubpackagesHaveNoCycle() {
        slices().matching("dev.balsa.broker.(**)")
                .should()
                .beFreeOfCycles()
                .ignoreDependency(simpleName("BrokerApi"), alwaysTrue())
                .check(Product.CLASSES);
    }
}
