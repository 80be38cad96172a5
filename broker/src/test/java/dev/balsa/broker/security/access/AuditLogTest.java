package dev.balsa.broker.security.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
}
