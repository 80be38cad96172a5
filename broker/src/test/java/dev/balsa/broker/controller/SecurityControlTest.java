package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class SecurityControlTest {
    private static final Acl ACL = Acl.allow("User:a", AclOperation.READ, Resource.topic("orders"));

    private MetadataImage image = MetadataImage.EMPTY;

    @Test
    void aDeletedAdministratorDoesNotReturn() throws FailureException {
        apply(SecurityControl.bootstrap(image, user("admin")));
        assertTrue(image.security().allows("User:admin", "", AclOperation.ALTER, Resource.CLUSTER));

        decide(new SecurityRequest.AlterUser("admin", List.of(), EnumSet.allOf(ScramMechanism.class)));

        assertEquals(List.of(), image.security().users());
        assertEquals(List.of(), SecurityControl.bootstrap(image, user("admin")));
    }

    @Test
    void anExistingUserDoesNotBecomeAdministrator() throws FailureException {
        ScramUser existing = user("admin");
        decide(new SecurityRequest.AlterUser("admin", existing.credentials(), Set.of()));
        apply(SecurityControl.bootstrap(image, user("admin")));
        assertEquals(List.of(existing), image.security().users());
        assertEquals(List.of(), image.security().acls());
    }

    @Test
    void aclChangesAreAtomicAndIdempotent() throws FailureException {
        assertRejected(
                ErrorReason.INVALID_REQUEST,
                new SecurityRequest.CreateAcls(List.of(ACL, Acl.allow("a", AclOperation.ALL, Resource.CLUSTER))));
        assertEquals(1, decide(new SecurityRequest.CreateAcls(List.of(ACL, ACL))));
        assertEquals(0, decide(new SecurityRequest.CreateAcls(List.of(ACL))));
        assertEquals(
                0,
                decide(new SecurityRequest.DeleteAcls(
                        List.of(AclFilter.of(Acl.allow("User:*", AclOperation.READ, Resource.topic("*")))))));
        assertEquals(1, decide(new SecurityRequest.DeleteAcls(List.of(AclFilter.of(ACL), AclFilter.ANY))));
        assertEquals(SecurityImage.EMPTY, image.security());
    }

    @Test
    void aRateFallsBackToTheDefaultOfItsDirection() throws FailureException {
        decide(set(new Quota("User:*", 2_000, 3_000)));
        decide(set(new Quota("User:a", 4_000, 5_000)));
        decide(remove(QuotaEntity.ofPrincipal("User:a"), Quota.Direction.FETCH));

        assertEquals(4_000, rate(Quota.Direction.PRODUCE));
        assertEquals(3_000, rate(Quota.Direction.FETCH));
        assertRejected(ErrorReason.INVALID_REQUEST, set(new Quota("User:a", -1, 0)));
    }

    @Test
    void quotasHaveKafkasPrecedence() throws FailureException {
        String any = QuotaEntity.DEFAULT;
        List<QuotaEntity> order = List.of(
                new QuotaEntity("a", "c", null),
                new QuotaEntity("a", any, null),
                new QuotaEntity("a", null, null),
                new QuotaEntity(any, "c", null),
                new QuotaEntity(any, any, null),
                new QuotaEntity(any, null, null),
                new QuotaEntity(null, "c", null),
                new QuotaEntity(null, any, null));
        for (QuotaEntity entity : order) {
            decide(set(new Quota(entity, Map.of("producer_byte_rate", 1.0 + order.indexOf(entity)))));
        }
        for (QuotaEntity entity : order) {
            assertEquals(1 + order.indexOf(entity), rate(Quota.Direction.PRODUCE));
            decide(remove(entity, Quota.Direction.PRODUCE));
        }
        assertEquals(SecurityImage.EMPTY, image.security());
    }

    @Test
    void validationOfAQuotaWritesNothing() throws FailureException {
        Quota rates = new Quota("User:*", 2_000, 0);
        assertEquals("quota/User:*", rates.key());
        assertEquals(0, decide(new SecurityRequest.AlterQuota(rates, Set.of(), true)));
    }

    private static SecurityRequest set(Quota quota) {
        return new SecurityRequest.AlterQuota(quota, Set.of(), false);
    }

    private static SecurityRequest remove(QuotaEntity entity, Quota.Direction direction) {
        return new SecurityRequest.AlterQuota(new Quota(entity, Map.of()), Set.of(direction.key()), false);
    }

    private long rate(Quota.Direction direction) {
        return image.security().applicableQuota("a", "c", direction).bytesPerSecond(direction);
    }

    @Test
    void usersHaveALimit() throws FailureException {
        List<ScramCredential> credentials = user("any").credentials();
        exhaust(
                Limit.USERS,
                id -> new SecurityRequest.AlterUser("u" + id, credentials, Set.of()),
                new SecurityRequest.AlterUser("u0", List.of(), EnumSet.allOf(ScramMechanism.class)));
    }

    @Test
    void quotasHaveALimit() throws FailureException {
        exhaust(
                Limit.QUOTAS,
                id -> set(new Quota("User:" + id, 2_000, 0)),
                remove(QuotaEntity.ofPrincipal("User:0"), Quota.Direction.PRODUCE));
    }

    private void exhaust(Limit limit, IntFunction<SecurityRequest> set, SecurityRequest deleteOne)
            throws FailureException {
        Rejections rejections = new Rejections();
        Supplier<LimitUsage> usage = () -> SecurityControl.limits(image.security(), rejections).stream()
                .filter(each -> each.limit() == limit)
                .findAny()
                .orElseThrow();
        int max = (int) usage.get().max();
        for (int id = 0; id < max; id++) {
            if (id % (max / 10) == 0) {
                assertEquals(id >= 0.8 * max, usage.get().level() == LimitUsage.Level.WARNING);
            }
            decide(set.apply(id));
        }
        rejections.count(assertThrows(FailureException.class, () -> decide(set.apply(max)))
                .failure());
        assertEquals(new LimitUsage(limit, max, max, 1), usage.get());

        decide(set.apply(1));
        decide(deleteOne);
        assertEquals(1, decide(set.apply(max)));
    }

    private static ScramUser user(String name) throws FailureException {
        return new ScramUser(name, ScramCredential.ofPassword("password", UUID::randomUUID));
    }

    /** Returns the number of records. */
    private int decide(SecurityRequest request) throws FailureException {
        List<MetadataRecord> records = SecurityControl.decide(image, request).records();
        apply(records);
        return records.size();
    }

    private void apply(List<MetadataRecord> records) {
        image = new ImageBuilder(image).applyAll(records).image();
    }

    private void assertRejected(ErrorReason reason, SecurityRequest request) {
        assertEquals(
                reason,
                assertThrows(FailureException.class, () -> decide(request))
                        .failure()
                        .reason());
    }
}
