package dev.balsa.broker.config;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Maps option names to environment variables: {@code log.dir} becomes {@code BALSA_LOG_DIR}. */
final class EnvironmentNames {
    private static final String PREFIX = "BALSA_";
    /** Not options, although they resemble {@code BALSA_LOG_DIR}. */
    private static final Set<String> LOGGING = Set.of("BALSA_LOG_FILE", "BALSA_LOG_FORMAT", "BALSA_LOG_LEVEL");
    /** Variables that Kubernetes sets for each service in the namespace, such as balsa-broker. */
    private static final Pattern SERVICE_LINK = Pattern.compile(".*_(PORT(_.*)?|SERVICE_HOST)");

    private EnvironmentNames() {}

    /** Tells whether a variable that matches no option may be a misspelled one. */
    static boolean mayBeOption(String variable) {
        return variable.startsWith(PREFIX)
                && !LOGGING.contains(variable)
                && !SERVICE_LINK.matcher(variable).matches();
    }

    static String of(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_');
    }
}
