package dev.balsa.broker.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Makes Awaitility's default timeout so long that only a hang reaches it, not a slow or paused machine. JUnit applies
 * it to the whole module. Tagged classes keep the short default, since they may rely on it as a bound.
 */
public final class HangGuard implements BeforeAllCallback, AfterAllCallback {
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Override
    public void beforeAll(ExtensionContext context) {
        if (context.getTags().isEmpty()) {
            Awaitility.setDefaultTimeout(TIMEOUT);
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        Awaitility.reset();
    }
}
