package dev.balsa.system.wire;

import org.apache.kafka.common.protocol.ApiKeys;

/** Changes and reads the ACLs, quotas and SCRAM credentials of a user. */
final class AccessSequence {
    private final Pair pair;
    private final String user;

    AccessSequence(Pair pair) {
        this.pair = pair;
        this.user = pair.name("user");
    }

    void acls() {
        for (int step = 0; step < 4; step++) {
            Request create = Request.of(
                    ApiKeys.CREATE_ACLS,
                    "creations: [{resource_type: %s, resource_name: %s, resource_pattern_type: %s, principal: %s,"
                            + " host: '*', operation: %s, permission_type: 3}]",
                    pair.any(2, 3, 5),
                    user + step,
                    pair.any(3, 4),
                    "User:" + user,
                    pair.any(2, 8));
            pair.changes(pair.any(
                    create,
                    create,
                    create.variant("deny", "permission_type: 2"),
                    create.repeating("creations"),
                    create.variant("no name", "resource_name: ''"),
                    create.variant("misnamed cluster", "resource_type: 4"),
                    create.variant("untyped principal", "principal: %s", user),
                    Request.of(ApiKeys.DELETE_ACLS, "filters: [{" + aclFilter() + "}]")));
            pair.call(Request.of(ApiKeys.DESCRIBE_ACLS, aclFilter()));
        }
    }

    private String aclFilter() {
        return ("resource_type_filter: %d, resource_name_filter: %s, pattern_type_filter: %d,"
                        + " principal_filter: 'User:%s', host_filter: null, operation: %d, permission_type: 1")
                .formatted(
                        pair.any(1, 1, 2),
                        pair.any(null, null, user + "0", user + "0x"),
                        pair.any(1, 2, 3),
                        user,
                        pair.any(1, 1, 8));
    }

    void quotas() {
        for (int step = 0; step < 4; step++) {
            String type = pair.any("user", "user", "client-id");
            Request set = Request.of(
                    ApiKeys.ALTER_CLIENT_QUOTAS,
                    "validate_only: %s, entries: [{entity: [{entity_type: %s, entity_name: %s}],"
                            + " ops: [{key: %s, value: 100000, remove: false}]}]",
                    pair.oneIn(5),
                    type,
                    user,
                    pair.any("producer_byte_rate", "consumer_byte_rate"));
            pair.changes(
                    pair.oneIn(3)
                            ? set
                            : pair.any(
                                    set.variant("remove", "remove: true"),
                                    set.variant("bad value", "value: %s", pair.any(0.0, -1.0, 1.5)),
                                    set.variant("unknown key", "key: other"),
                                    set.variant("request time", "key: request_percentage, value: 50"),
                                    set.variant("unknown type", "entity_type: other"),
                                    set.variant("no entity", "entity: []"),
                                    set.variant(
                                            "user and client",
                                            "entity: [{entity_type: user, entity_name: %s}, {entity_type: client-id, entity_name: %s}]",
                                            user,
                                            pair.any(user, null))));
            Request describe = Request.of(
                    ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                    "components: [{entity_type: %s, match_type: 0, match: %s}], strict: %s",
                    type,
                    user,
                    pair.oneIn(2));
            pair.call(
                    pair.oneIn(4)
                            ? pair.any(
                                    describe.repeating("components"),
                                    describe.variant("unknown type", "entity_type: other"),
                                    describe.variant("no name", "match: null"))
                            : describe);
        }
    }

    void credentials() {
        for (int step = 0; step < 4; step++) {
            int mechanism = pair.any(1, 2);
            Request set = Request.of(
                    ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                    "deletions: [], upsertions: [{name: %s, mechanism: %s, iterations: %s, salt: %s, salted_password: %s}]",
                    user,
                    mechanism,
                    pair.any(4096, 8192),
                    "ab".repeat(16),
                    "cd".repeat(32 * mechanism));
            Request both = set.with("deletions: [{name: %s, mechanism: %s}]", user, mechanism);
            pair.changes(
                    pair.oneIn(3)
                            ? set
                            : pair.any(
                                    both.variant("delete", "upsertions: []"),
                                    both.labeled("delete and set"),
                                    set.repeating("upsertions"),
                                    set.variant("bad iterations", "iterations: %s", pair.any(100, 20_000)),
                                    set.variant("unknown mechanism", "mechanism: 0"),
                                    set.variant("no name", "name: ''")));
            Request describe = Request.of(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, "users: [{name: %s}]", user);
            pair.call(pair.oneIn(5) ? describe.repeating("users") : describe);
        }
    }
}
