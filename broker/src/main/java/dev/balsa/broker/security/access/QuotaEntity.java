package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The clients that a quota applies to (KIP-546). Each name is null if the entity does not have that part, or
 * {@link #DEFAULT}.
 *
 * @param user without the prefix {@code User:}
 */
public record QuotaEntity(
        @Nullable String user,
        @Nullable String clientId,
        @Nullable String ip) {
    /** Stands for each user, client id or address that has no quota of its own. */
    public static final String DEFAULT = "";

    /** @param principal {@code User:NAME}, or {@link Principal#WILDCARD} for the default user */
    public static QuotaEntity ofPrincipal(String principal) {
        return new QuotaEntity(
                principal.equals(Principal.WILDCARD) ? DEFAULT : principal.substring(Principal.USER_PREFIX.length()),
                null,
                null);
    }

    /** Returns the entities that cover a client, in Kafka's order of precedence. An empty client id matches none. */
    static List<QuotaEntity> covering(String user, String clientId) {
        List<QuotaEntity> entities = new ArrayList<>();
        List<String> clientIds = clientId.isEmpty() ? List.of() : List.of(clientId, DEFAULT);
        for (String name : List.of(user, DEFAULT)) {
            clientIds.forEach(id -> entities.add(new QuotaEntity(name, id, null)));
            entities.add(new QuotaEntity(name, null, null));
        }
        clientIds.forEach(id -> entities.add(new QuotaEntity(null, id, null)));
        return entities;
    }

    /** The inverse of {@link #ofPrincipal}; empty unless the entity is only a user. */
    public Optional<String> principal() {
        return user == null || clientId != null || ip != null
                ? Optional.empty()
                : Optional.of(user.equals(DEFAULT) ? Principal.WILDCARD : Principal.USER_PREFIX + user);
    }

    /** Unambiguous, since names have no control characters. */
    String key() {
        return principal().orElseGet(() -> part("user", user) + part("client-id", clientId) + part("ip", ip));
    }

    private static String part(String type, @Nullable String name) {
        return name == null ? "" : type + '=' + name + '\n';
    }

    /** @throws FailureException {@code INVALID_REQUEST} */
    void validate() throws FailureException {
        if ((ip == null) == (user == null && clientId == null)) {
            throw Names.invalid("a quota must name a user, a client id, both of them, or only an IP address");
        }
        check("a user name", user);
        check("a client id", clientId);
        check("an IP address", ip);
        if (Acl.ANY.equals(user)) {
            throw Names.invalid("no user has the name *; set the quota of the default user instead");
        }
        if (ip != null && Names.address(ip).isEmpty() && !ip.matches("[\\w.-]*")) {
            throw Names.invalid("the address of a quota must be an IP address or a host name");
        }
    }

    private static void check(String subject, @Nullable String name) throws FailureException {
        if (name != null && !name.equals(DEFAULT)) {
            Names.check(subject, name);
        }
    }
}
