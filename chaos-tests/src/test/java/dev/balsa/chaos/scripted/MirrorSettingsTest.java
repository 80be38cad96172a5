package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.scripted.MirrorSteps.assertMentions;
import static dev.balsa.chaos.workload.ModelLog.record;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.BlockingClient;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Mirror;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.ClientQuotaEntity;
import dev.balsa.proto.v1.ClientQuotaEntry;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which ACLs and quotas a mirror changes. An ACL is written as its permission, operation, user, resource type and
 * name, which is a prefix if it ends in a star, and optionally a host.
 */
class MirrorSettingsTest {
    private static final TopicPartition ORDERS = new TopicPartition("shop-orders", 0);
    private static final TopicPartition PAYMENTS = new TopicPartition("shop-payments", 0);
    private static final String READS_PAYMENTS = "ALLOW READ audit TOPIC shop-payments";

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .startAll();
    private final BlockingClient copy = cluster.via(1);
    private final TextCalls calls = TextCalls.of(cluster);
    private final ModelCluster source = new ModelCluster(() -> cluster.elapsed().toMillis());
    private final MirrorSteps steps = new MirrorSteps(cluster, source).with("--acls --quotas");

    @BeforeEach
    void fillSource() {
        for (TopicPartition partition : List.of(ORDERS, PAYMENTS)) {
            source.createTopic(partition.topic(), 1, Map.of());
            source.log(partition).append(record(null, "v"));
        }
        source.commit("billing", ORDERS, 1, Map.of());
        add(READS_PAYMENTS);
    }

    @AfterEach
    void endMirrors() {
        steps.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALLOW READ other TOPIC shop-orders",
                "ALLOW READ other TOPIC shop-*",
                "ALLOW READ other TOPIC *",
                "DENY READ other TOPIC shop-orders",
                "ALLOW READ other GROUP billing",
                "ALLOW READ other GROUP bil*",
                "ALLOW WRITE shop TRANSACTIONAL_ID till"
            })
    void rightOfAPromotedTopicIsNeitherRemovedNorRestored(String acl) {
        add("ALLOW WRITE shop TOPIC shop-orders", acl);
        steps.runUntilEqual();
        assertEquals("", steps.with("--topics shop-orders").promote());

        remove(acl);
        awaitRound();
        assertTrue(onCopy().contains(acl(acl)));

        add(acl);
        calls.call(SecurityServiceGrpc.getDeleteAclsMethod(), "filters {" + acl(acl) + "}");
        awaitRound();
        assertFalse(onCopy().contains(acl(acl)));
    }

    @Test
    void quotaStaysOnceATopicIsPromoted() {
        source.quotas().add(quota(10_000));
        steps.runUntilEqual();
        assertEquals("", steps.with("--topics shop-orders").promote());

        source.quotas().set(0, quota(1));

        steps.awaitHealth("MIRROR_INCOMPLETE", "clients of a promoted topic");
        assertEquals(
                List.of(quota(10_000)),
                calls.call(SecurityServiceGrpc.getListClientQuotasMethod(), "").getQuotasList());
        assertMentions("producer_byte_rate", steps.promote());
        assertEquals("", steps.with("--exclude-settings quota.*").promote());
    }

    @Test
    void grantDoesNotReachALocalOrUnselectedTopic() {
        copy.createTopic("salaries", 1, 3);
        add("ALLOW READ eve TOPIC *", "ALLOW READ eve TOPIC shop-orders");
        MirrorSteps payments = steps.with("--topics shop-payments");

        assertMentions("topic salaries, which is no mirror", payments.problems(Mirror::plan));
        payments.run();
        payments.awaitHealth("MIRROR_INCOMPLETE", "topic salaries");
        assertEquals(Set.of(acl(READS_PAYMENTS)), onCopy());
    }

    @Test
    void grantIsWithheldWhileItsDenialCannotBeCopied() {
        String grant = "ALLOW ALL eve TOPIC shop-*";
        add(grant);
        steps.runUntilEqual();

        add("DENY READ eve TOPIC shop-orders 10.0.0.0/8");

        cluster.eventually(() -> assertEquals(Set.of(acl(READS_PAYMENTS)), onCopy()));
        assertMentions("10.0.0.0/8", steps.problems(Mirror::plan));
        assertMentions("10.0.0.0/8", steps.problems(Mirror::verify));
        assertMentions(
                "since the copy would lack ACL DENY",
                steps.with("--exclude-settings ACL.DENY.*").promote());
        assertEquals("", steps.with("--exclude-settings .*User:eve.*").promote());
        assertEquals(Set.of(acl(READS_PAYMENTS)), onCopy());
    }

    @Test
    void excludedDenialOfWritesLeavesItsGrant() {
        String grant = "ALLOW WRITE shop TOPIC shop-orders";
        add(grant);
        steps.runUntilEqual().process().kill();
        add("DENY WRITE shop TOPIC shop-orders");

        assertEquals("", steps.with("--exclude-settings ACL.DENY.WRITE.*").promote());
        assertEquals(Set.of(acl(READS_PAYMENTS), acl(grant)), onCopy());
    }

    @Test
    void excludedDenialOfWritesThatWasCopiedBeforeIsADifference() {
        add("ALLOW WRITE shop TOPIC shop-orders", "DENY WRITE shop TOPIC shop-orders");
        steps.runUntilEqual();

        assertMentions(
                "closes the copy to producers",
                steps.with("--exclude-settings ACL.DENY.WRITE.*").promote());
    }

    @Test
    void excludedDenialOfWritesStillWithholdsTheGrantForEveryone() {
        add("ALLOW WRITE * TOPIC shop-orders", "DENY WRITE test TOPIC shop-orders");
        MirrorSteps withoutTest = steps.with("--exclude-settings .*User:test.*");

        withoutTest.run();

        withoutTest.awaitHealth("MIRROR_INCOMPLETE", "since the copy would lack ACL DENY WRITE");
        assertEquals(Set.of(acl(READS_PAYMENTS)), onCopy());
    }

    @ParameterizedTest
    @CsvSource({
        "ALLOW READ app TOPIC shop-orders, ALLOW READ app TOPIC shop-payments, false",
        "ALLOW READ * TOPIC shop-orders, ALLOW READ other TOPIC shop-payments, false",
        "ALLOW READ app TOPIC shop-orders, ALLOW READ other TOPIC shop-payments, true"
    })
    void revocationIsADifferenceUntilItsUserHasMoved(String promoted, String mirrored, boolean hasMoved) {
        String revoked = "ALLOW WRITE app TRANSACTIONAL_ID till";
        add(promoted, mirrored, revoked);
        steps.runUntilEqual();
        assertEquals("", steps.with("--topics shop-orders").promote());

        remove(revoked);

        String problems = steps.with("--topics shop-payments").promote();
        assertEquals(hasMoved, problems.isEmpty(), problems);
    }

    @Test
    void grantDoesNotReachAShareGroupOfALocalTopic() {
        copy.createTopic("mails", 1, 3);
        calls.untilAccepted(QueueServiceGrpc.getCreateQueueMethod(), "group: 'mailers' topic: 'mails'");
        add("ALLOW READ eve GROUP *");

        assertMentions("group mailers, which has moved", steps.problems(Mirror::plan));
    }

    /** It has closed this cluster before a failback, and now closes the source. */
    @Test
    void closingDenialOnBothSidesIsADifference() {
        String closing = "DENY WRITE * TOPIC shop-orders";
        steps.runUntilEqual();
        add(closing);
        calls.call(SecurityServiceGrpc.getCreateAclsMethod(), "acls {" + acl(closing) + "}");

        assertMentions("closes the copy to producers", steps.promote());
    }

    @Test
    void revocationThatATrialGroupHoldsBackIsADifference() {
        add("ALLOW READ eve GROUP *");
        steps.runUntilEqual();
        copy.commit("trial", ORDERS.topic(), 0, 1);

        remove("ALLOW READ eve GROUP *");

        assertMentions("User:eve", steps.promote());
    }

    @Test
    void groupOptionThatOnlyTheCopyHasIsADifference() {
        steps.runUntilEqual();
        calls.setOption("GROUP", "billing", "share.delivery.count.limit", "3");

        assertMentions("share.delivery.count.limit", steps.problems(Mirror::verify));
    }

    @Test
    void denialOfAnUnselectedTopicComesWithItsGrant() {
        add("ALLOW READ eve TOPIC shop-*", "DENY READ eve TOPIC shop-orders");
        steps.with("--topics shop-payments").run();

        cluster.eventually(() -> assertEquals(Set.copyOf(source.acls()), onCopy()));
    }

    @Test
    void denialStaysWhileTheGrantThatItLimitsDoes() {
        String[] acls = {"ALLOW READ eve TOPIC shop-*", "DENY READ eve TOPIC shop-payments"};
        add(acls);
        steps.runUntilEqual();
        assertEquals("", steps.with("--topics shop-orders").promote());

        remove(acls);
        awaitRound();

        assertTrue(onCopy().contains(acl(acls[1])));
        assertMentions("exists only on the copy", steps.promote());
    }

    @Test
    void revocationThatNoMirrorHasSeenIsADifference() {
        steps.runUntilEqual().process().kill();
        remove(READS_PAYMENTS);
        steps.run();

        steps.awaitHealth("MIRROR_INCOMPLETE", "User:audit");
        assertMentions("exists only on the copy", steps.problems(Mirror::verify));
        assertMentions("exists only on the copy", steps.promote());
        calls.call(SecurityServiceGrpc.getDeleteAclsMethod(), "filters {" + acl(READS_PAYMENTS) + "}");
        assertEquals("", steps.promote());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sourceThatHasLostDataDeletesNothing(boolean isTopicLost) {
        source.quotas().add(quota(10_000));
        steps.runUntilEqual();

        if (isTopicLost) {
            source.deleteTopic(ORDERS.topic());
        } else {
            source.log(ORDERS).elect(0);
        }
        source.acls().clear();
        source.quotas().clear();
        cluster.advance(Duration.ofSeconds(10));

        assertEquals(Set.of(acl(READS_PAYMENTS)), onCopy());
        assertEquals(
                1,
                calls.call(SecurityServiceGrpc.getListClientQuotasMethod(), "").getQuotasCount());
    }

    /** Shows that the mirror has run, and that the ACLs of a mirror topic still follow the source. */
    private void awaitRound() {
        String marker = "ALLOW READ marker TOPIC shop-payments";
        add(marker);
        cluster.await("the grant is copied", () -> onCopy().contains(acl(marker)));
        remove(marker);
        cluster.await("the revocation is copied", () -> !onCopy().contains(acl(marker)));
    }

    private void add(String... acls) {
        Arrays.stream(acls).map(MirrorSettingsTest::acl).forEach(source.acls()::add);
    }

    private void remove(String... acls) {
        Arrays.stream(acls).map(MirrorSettingsTest::acl).forEach(source.acls()::remove);
    }

    private Set<AclEntry> onCopy() {
        return Set.copyOf(
                calls.call(SecurityServiceGrpc.getListAclsMethod(), "").getAclsList());
    }

    private static AclEntry acl(String text) {
        String[] fields = text.split(" ", -1);
        boolean isPrefix = fields[4].length() > 1 && fields[4].endsWith("*");
        return AclEntry.newBuilder()
                .setPermission(AclPermissionType.valueOf("ACL_PERMISSION_TYPE_" + fields[0]))
                .setOperation(AclOperationType.valueOf("ACL_OPERATION_TYPE_" + fields[1]))
                .setPrincipal("User:" + fields[2])
                .setResourceType(AclResourceType.valueOf("ACL_RESOURCE_TYPE_" + fields[3]))
                .setResourceName(isPrefix ? fields[4].replace("*", "") : fields[4])
                .setPatternType(
                        isPrefix ? AclPatternType.ACL_PATTERN_TYPE_PREFIXED : AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setHost(fields.length > 5 ? fields[5] : "*")
                .build();
    }

    private static ClientQuotaEntry quota(double bytesPerSecond) {
        return ClientQuotaEntry.newBuilder()
                .setEntity(ClientQuotaEntity.newBuilder().setUser("shop"))
                .putValues("producer_byte_rate", bytesPerSecond)
                .build();
    }
}
