package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

class ClockExchangeTest {
    /** An inherited default would silently disable a check of the wrapped phase, such as that for copies of a node. */
    @Test
    void overridesEveryMethodOfDiscovery() throws NoSuchMethodException {
        for (Method method : Discovery.class.getMethods()) {
            assertEquals(
                    ClockExchange.class,
                    ClockExchange.class
                            .getMethod(method.getName(), method.getParameterTypes())
                            .getDeclaringClass(),
                    method.getName());
        }
    }
}
