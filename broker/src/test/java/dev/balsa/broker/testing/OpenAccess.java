package dev.balsa.broker.testing;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.AuditLog;
import java.time.Instant;
import java.time.InstantSource;

/** The access control and quotas of a broker without any security. */
public final class OpenAccess {
    private OpenAccess() {}

    public static AccessControl control() {
        return new AccessControl(
                AccessControl.Settings.DISABLED,
                () -> MetadataImage.EMPTY,
                () -> true,
                new AuditLog(_ -> {}, () -> 0),
                () -> 0,
                InstantSource.fixed(Instant.EPOCH),
                Runnable::run);
    }

    public static Quotas quotas() {
        return new Quotas(() -> MetadataImage.EMPTY, () -> 0, (_, _) -> {
            throw new AssertionError("a request waits without a quota");
        });
    }
}
