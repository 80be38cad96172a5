package dev.balsa.broker.config;

import java.util.Locale;
import java.util.Set;

/** Maps option names to environment variables: {@code log.dir} becomes {@code BALSA_LOG_DIR}. */
final class EnvironmentNames {
    static final String PREFIX = "BALSA_";
    /** Not options, although they resemble {@code BALSA_LOG_DIR}. */
    static final Set<String> LOGGING = Set.of("BALSA_LOG_FILE", "BALSA_LOG_FORMAT", "BALSA_LOG_LEVEL");

    private EnvironmentNames() {}

    static String of(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_');
    }
}
