package dev.balsa.broker.config;

import java.util.Locale;

/** Maps option names to environment variables: {@code log.dir} becomes {@code BALSA_LOG_DIR}. */
final class EnvironmentNames {
    static final String PREFIX = "BALSA_";

    private EnvironmentNames() {}

    static String of(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_');
    }
}
