package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Maps option names to environment variables: {@code log.dir} becomes {@code BALSA_LOG_DIR}. */
final class EnvironmentNames {
    private static final String PREFIX = "BALSA_";
    /** Read by the launchers, the logging and the command line. */
    private static final Set<String> NOT_OPTIONS = Set.of(
            "AUDIT_FILE",
            "BOOTSTRAP",
            "CALLED",
            "FAULT_PAGE",
            "FAULT_ROOT",
            "HOME",
            "HOST",
            "IMAGE",
            "JAVA_OPTS",
            "KAFKA_CLIENT_LOG_LEVEL",
            "LOG_FILE",
            "LOG_FORMAT",
            "LOG_LEVEL",
            "MEMORY",
            "PASSWORD",
            "PROFILE",
            "REPLICA_LOG_LEVEL",
            "STATE");
    /** Variables that Kubernetes sets for each service in the namespace, such as balsa-broker. */
    private static final Pattern SERVICE_LINK = Pattern.compile(".*_(PORT(_.*)?|SERVICE_HOST)");

    private EnvironmentNames() {}

    /** Tells whether a variable that matches no option may be a misspelled one. */
    static boolean mayBeOption(String variable) {
        return variable.startsWith(PREFIX)
                && !NOT_OPTIONS.contains(variable.substring(PREFIX.length()))
                && !SERVICE_LINK.matcher(variable).matches();
    }

    /** Returns the option for one listener that a variable sets. The listener's name may contain underscores. */
    static Optional<String> listenerOverride(String variable) {
        if (!variable.startsWith(of(ListenerKeys.PREFIX))) {
            return Optional.empty();
        }
        for (ConfigKey<?> option : ListenerKeys.PER_LISTENER.values()) {
            Matcher name = Pattern.compile(of(ListenerKeys.prefixed("([^=]+)", option)))
                    .matcher(variable);
            if (name.matches()) {
                return Optional.of(ListenerKeys.prefixed(name.group(1), option));
            }
        }
        return Optional.empty();
    }

    static String of(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_');
    }
}
