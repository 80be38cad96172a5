package dev.balsa.broker.security.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AuditLogTest {
    private static final AuditLog.Client CLIENT = new AuditLog.Client("User:a", "10.0.0.1", "grpc");

    private final List<String> lines = new ArrayList<>();
    private long nanos;
    private final AuditLog audit = new AuditLog(lines::add, () -> nanos);

    @Test
    void aNameCannotForgeAnEvent() {
        audit.denied(CLIENT, AclOperation.READ, Resource.group("g\"}\n{"));
        assertTrue(lines.getFirst().endsWith("\"resource\":\"g\\u0022}\\u000a{\"}"), lines::getFirst);
    }

    @Test
    void aFloodOfDenialsIsCountedAndHidesNoChange() {
        for (int i = 0; i < 150; i++) {
            audit.denied(CLIENT, AclOperation.READ, Resource.CLUSTER);
        }
        audit.changed(CLIENT, "SetQuota", new Quota("User:a", 0, 0));
        assertEquals(101, lines.size());

        nanos += TimeUnit.SECONDS.toNanos(1);
        audit.denied(CLIENT, AclOperation.READ, Resource.CLUSTER);
        assertTrue(lines.getLast().endsWith(",\"suppressed\":50}"), lines::getLast);
    }

    @Test
    void aMissingRightIsWrittenOnceAMinuteAndNotLostToTheRateLimit() {
        List<String> written = new ArrayList<>();
        AtomicLong now = new AtomicLong();
        AuditLog log = new AuditLog(written::add, now::get);
        var client = new AuditLog.Client("User:shop", "10.0.0.7", "KAFKA");
        List<Integer> totals = new ArrayList<>();
        for (int second : List.of(0, 1, 59, 60)) {
            now.set(TimeUnit.SECONDS.toNanos(second));
            for (int topic = 0; topic < 150; topic++) {
                log.wouldDeny(client, AclOperation.WRITE, Resource.topic("topic-" + topic));
            }
            totals.add(written.size());
        }
        assertEquals(List.of(100, 150, 150, 250), totals);
        assertEquals(600, log.denials());
    }
}
