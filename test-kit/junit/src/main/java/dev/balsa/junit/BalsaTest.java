package dev.balsa.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Gives a test, and its {@code @BeforeEach} and {@code @AfterEach} methods, a {@link Balsa} parameter.
 *
 * <pre>
 * &#64;BalsaTest
 * void acknowledgedOrderSurvives(Balsa balsa) throws Exception {
 *     try (var shop = new Shop(balsa.kafka())) {
 *         balsa.loseUnreplicated("orders", () -&gt; shop.place("o-1"));
 *     }
 *     balsa.check();
 * }
 * </pre>
 *
 * <p>On a method, this annotation includes {@code @Test}. On a class, it applies to all tests of the class, including
 * parameterized, repeated and nested ones. The nearest annotation sets the options.
 *
 * <p>Tests with equal options share one cluster, which starts on first use and ends with the JVM. The cluster is {@link
 * Balsa#reset reset} before each test, so create topics in the test or in {@code @BeforeEach}. A {@link Rule} that
 * never hit fails its test. Under parallel execution, these tests run one at a time.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@Test
@ExtendWith(BalsaExtension.class)
@ResourceLock("dev.balsa.junit.Balsa")
public @interface BalsaTest {
    /** The number of brokers, from 1 to 9. */
    int brokers() default 3;

    /** Whether each broker has its own process, so that faults are real signals. The start takes longer. */
    boolean processes() default false;

    /** Broker options, each as {@code key=value}. */
    String[] config() default {};
}
