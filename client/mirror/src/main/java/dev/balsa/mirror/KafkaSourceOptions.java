package dev.balsa.mirror;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.config.SecurityRules;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/** Rejects the security options of a source that Kafka's clients would ignore. */
final class KafkaSourceOptions {
    private KafkaSourceOptions() {}

    /** @throws MirrorException with the cause and a remedy, but no secret */
    static void check(Map<String, String> given) {
        // Resolves the variables of config.providers.
        Map<String, Object> options =
                KafkaSource.create(() -> new AbstractConfig(new ConfigDef(), given, false).originals());
        Set<String> known = new HashSet<>(AdminClientConfig.configNames());
        known.addAll(ConsumerConfig.configNames());
        try {
            SecurityRules.check(options, known);
            checkAddresses(text(options, "bootstrap.servers"), text(options, SecurityOptions.SECURITY_PROTOCOL));
            checkLoginModule(text(options, SecurityOptions.JAAS_CONFIG), text(options, SecurityOptions.MECHANISM));
        } catch (ConfigException e) {
            throw new MirrorException(
                    MirrorException.Kind.REJECTED, "the source's configuration is invalid: " + e.getMessage());
        }
    }

    private static void checkAddresses(String servers, String protocol) {
        SecurityRules.checkNoCredentials(servers);
        for (String address : servers.split(",", -1)) {
            String scheme = address.substring(0, Math.max(0, address.indexOf("://")))
                    .strip()
                    .toUpperCase(Locale.ROOT);
            boolean lacksTls = SecurityRules.suggestsTls(scheme) && SecurityRules.isUnused("ssl.", protocol);
            if (lacksTls || (scheme.contains("SASL") && SecurityRules.isUnused("sasl.", protocol))) {
                throw new ConfigException("Kafka's clients ignore " + scheme + ":// in an address; set"
                        + " security.protocol in --source-config to match it");
            }
        }
    }

    private static void checkLoginModule(String line, String mechanism) {
        if (line.isEmpty()) {
            return;
        }
        String module;
        try {
            module = JaasContext.loadClientContext(Map.of(SecurityOptions.JAAS_CONFIG, new Password(line)))
                    .configurationEntries()
                    .getFirst()
                    .getLoginModuleName();
        } catch (IllegalArgumentException _) {
            // Kafka's message may quote a part of the password.
            throw new ConfigException("option sasl.jaas.config is malformed, or its module is not allowed; write"
                    + " MODULE required username=\"NAME\" password=\"SECRET\";");
        }
        if (module.endsWith(".ScramLoginModule") && !mechanism.startsWith("SCRAM")) {
            throw new ConfigException("ScramLoginModule conflicts with sasl.mechanism; set that to SCRAM-SHA-256 or"
                    + " SCRAM-SHA-512, or use PlainLoginModule to send the password itself");
        }
    }

    private static String text(Map<String, Object> options, String name) {
        return options.getOrDefault(name, "").toString().strip();
    }
}
