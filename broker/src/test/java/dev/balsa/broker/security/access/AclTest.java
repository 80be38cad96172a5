package dev.balsa.broker.security.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AclTest {
    private static final List<String> PRINCIPALS = List.of("User:a", "User:ab", "User:*");
    private static final List<String> NAMES = List.of("a", "ab", "abc", "b", "*");
    private static final List<String> HOSTS = List.of("*", "10.0.0.1", "10.0.0.2");
    private static final List<ResourceType> TYPES = List.of(ResourceType.TOPIC, ResourceType.GROUP);
    private static final List<AclOperation> OPERATIONS = List.of(AclOperation.values());

    /** Adds and removes random ACLs, and compares the decisions with a direct reading of the rules. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void decidesAsTheModel(long seed) {
        Random random = new Random(seed);
        List<Acl> acls = new ArrayList<>();
        int allowed = 0;
        for (int step = 0; step < 300; step++) {
            if (acls.size() > random.nextInt(60)) {
                acls.remove(random.nextInt(acls.size()));
            }
            acls.add(new Acl(
                    any(PRINCIPALS, random),
                    any(HOSTS, random),
                    any(TYPES, random),
                    any(NAMES, random),
                    any(List.of(PatternType.values()), random),
                    any(OPERATIONS, random),
                    random.nextInt(4) == 0 ? AclPermission.DENY : AclPermission.ALLOW));
            TreeMap<String, SecurityEntry> entries = new TreeMap<>();
            acls.forEach(acl -> entries.put(acl.key(), acl));
            SecurityImage image = new SecurityImage(entries);
            for (int query = 0; query < 100; query++) {
                String principal = any(PRINCIPALS.subList(0, 2), random);
                String host = any(HOSTS.subList(1, 3), random);
                AclOperation operation = any(OPERATIONS.subList(1, OPERATIONS.size()), random);
                Resource resource = new Resource(any(TYPES, random), any(NAMES, random));
                boolean expected = model(acls, principal, host, operation, resource);
                assertEquals(
                        expected,
                        image.allows(principal, host, operation, resource),
                        () -> "seed " + seed + ": " + List.of(principal, host, operation, resource, acls));
                allowed += expected ? 1 : 0;
            }
        }
        assertTrue(allowed > 1_000, "too few queries were allowed to prove anything: " + allowed);
    }

    private static boolean model(
            List<Acl> acls, String principal, String host, AclOperation operation, Resource resource) {
        List<Acl> matching = acls.stream()
                .filter(acl -> Set.of(principal, "User:*").contains(acl.principal())
                        && Set.of(host, "*").contains(acl.host())
                        && acl.type() == resource.type())
                .filter(acl -> acl.pattern() == PatternType.PREFIXED
                        ? resource.name().startsWith(acl.name())
                        : acl.name().equals("*") || acl.name().equals(resource.name()))
                .toList();
        Set<AclOperation> denying = EnumSet.of(AclOperation.ALL, operation);
        Set<AclOperation> allowing = EnumSet.copyOf(denying);
        if (operation == AclOperation.DESCRIBE) {
            allowing.addAll(List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE, AclOperation.ALTER));
        } else if (operation == AclOperation.DESCRIBE_CONFIGS) {
            allowing.add(AclOperation.ALTER_CONFIGS);
        }
        return matching.stream()
                        .noneMatch(acl -> acl.permission() == AclPermission.DENY && denying.contains(acl.operation()))
                && matching.stream()
                        .anyMatch(acl -> acl.permission() == AclPermission.ALLOW && allowing.contains(acl.operation()));
    }

    @ParameterizedTest
    @CsvSource({
        "alice,*,orders,READ,User:NAME",
        "User:,*,orders,READ,1 to 255",
        "User:a,localhost,orders,READ,IP address",
        "User:a,*,orders*,READ,prefixed",
        "User:a,*,orders,IDEMPOTENT_WRITE,not an operation"
    })
    void rejectsAnAclThatCouldNeverApply(
            String principal, String host, String topic, AclOperation operation, String remedy) {
        Acl acl =
                new Acl(principal, host, ResourceType.TOPIC, topic, PatternType.LITERAL, operation, AclPermission.DENY);
        String message =
                assertThrows(FailureException.class, acl::validated).failure().message();
        assertTrue(message.contains(remedy), message);
    }

    @Test
    void matchesEverySpellingOfAnAddress() throws FailureException {
        Acl acl = new Acl(
                        "User:a",
                        "::1",
                        ResourceType.CLUSTER,
                        "",
                        PatternType.LITERAL,
                        AclOperation.ALL,
                        AclPermission.DENY)
                .validated();
        for (String host : List.of("::1", "[::1]", "0:0:0:0:0:0:0:1", "0:0:0:0:0:0:0:1%lo")) {
            assertTrue(acl.appliesTo(AclOperation.ALTER, host), host);
        }
        assertFalse(acl.appliesTo(AclOperation.ALTER, ""));
    }

    private static <T> T any(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }
}
