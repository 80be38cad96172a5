package dev.balsa.broker.api.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.testing.TestContext;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AccessWatchTest {
    private static final Acl ACL = Acl.allow(Principal.WILDCARD, AclOperation.READ, Resource.topic("orders"));
    private static final AccessWatch.Check MAY_READ =
            access -> access.require(AclOperation.READ, Resource.topic("orders"));

    private final MetadataPublisher metadata = new MetadataPublisher(MetadataImage.EMPTY);
    private final List<Failure> revocations = new ArrayList<>();
    private boolean isCaughtUp = true;
    private long nanos;
    private final AccessControl control = new AccessControl(
            new AccessControl.Settings(Enforcement.ON, Set.of()),
            metadata,
            () -> isCaughtUp,
            new AuditLog(_ -> {}, () -> 0),
            () -> nanos,
            InstantSource.fixed(Instant.EPOCH),
            Runnable::run);

    @BeforeEach
    void grant() {
        metadata.listen(control);
        change(ACL, false);
    }

    @Test
    void reportsARevocationOnceAndIgnoresOtherChanges() throws FailureException {
        AccessWatch watch = control.watch(control.of(new TestContext()), MAY_READ, revocations::add);
        assertTrue(control.watch(control.of(new TestContext()), MAY_READ, revocations::add)
                .close());
        change(new Quota("User:a", 2_000, 0), false);
        assertEquals(List.of(), revocations);

        change(ACL, true);

        assertTrue(watch.isRevoked());
        assertFalse(watch.close());
        assertEquals(1, revocations.size());
    }

    @Test
    void noticesARevocationBetweenTheCheckAndTheWatch() throws FailureException {
        Access granted = control.of(new TestContext());
        change(ACL, true);
        control.watch(granted, MAY_READ, revocations::add);
        assertEquals(1, revocations.size());
    }

    @Test
    void aRestartedBrokerTrustsItsStoredAclsOnlyIfNoControllerResponds() throws FailureException {
        isCaughtUp = false;
        assertTrue(assertThrows(FailureException.class, () -> control.of(new TestContext()))
                .failure()
                .reason()
                .isRetriable());
        nanos += TimeUnit.SECONDS.toNanos(30);
        MAY_READ.verify(control.of(new TestContext()));
    }

    @Test
    void aForwardedTokenExpiresByThisBrokersClock() throws FailureException {
        Principal user = Principal.user("a");
        MAY_READ.verify(control.of(TestContext.forwarded(user.expiringAt(1))));
        assertThrows(FailureException.class, () -> control.of(TestContext.forwarded(user.expiringAt(0))));
    }

    private void change(SecurityEntry entry, boolean isRemoved) {
        metadata.publish(new ImageBuilder(metadata.image())
                .apply(MetadataRecords.securityChanged(entry, isRemoved))
                .delta());
    }
}
