package dev.balsa.broker.security.access;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A user that logs in with a password.
 *
 * @param name without the prefix {@code User:}
 * @param credentials at most one per mechanism, in the order of the mechanisms; never empty
 */
public record ScramUser(String name, List<ScramCredential> credentials) implements SecurityEntry {
    static final String KEY_PREFIX = "user/";

    public ScramUser {
        credentials = credentials.stream()
                .sorted(Comparator.comparing(ScramCredential::mechanism))
                .toList();
    }

    @Override
    public String key() {
        return KEY_PREFIX + name;
    }

    public @Nullable ScramCredential credential(ScramMechanism mechanism) {
        return credentials.stream()
                .filter(credential -> credential.mechanism() == mechanism)
                .findAny()
                .orElse(null);
    }
}
