package dev.balsa.chaos.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a cluster of real broker processes before the first test of a class and removes it after the last. Tests
 * receive it as a {@link TestCluster} parameter. All faults are healed between tests.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(BalsaClusterExtension.class)
public @interface BalsaCluster {
    /** The number of brokers, from 1 to 9. */
    int brokers() default 3;

    /**
     * Broker options, each as {@code key=value}. Fault injection is always enabled, and topic auto-creation and leader
     * balancing are off by default.
     */
    String[] configs() default {};
}
