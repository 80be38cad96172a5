package dev.balsa.client.config;

import static dev.balsa.client.config.SecurityOptions.JAAS_CONFIG;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The login module in {@code sasl.jaas.config}. No error quotes the line, in which any word may be a secret. */
public final class JaasConfig {
    private static final Pattern START = Pattern.compile(
            "\\s*(?:[\\w$]++[.])*+(Plain|Scram|OAuthBearer)LoginModule\\s+(?i:required|requisite|sufficient|optional)");
    private static final Pattern OPTION =
            Pattern.compile("\\s*(\\w+)\\s*=\\s*(?:([\"'])((?:\\\\.|(?!\\2).)*+)\\2|([^\\s;\"']+))");

    private final String module;
    private final Map<String, String> options = new HashMap<>();

    /**
     * @param line empty for no module
     * @throws ConfigException unless the line is one supported module, with no options but a user name and password
     */
    public JaasConfig(String line) {
        if (line.isBlank()) {
            module = "";
            return;
        }
        Matcher start = START.matcher(line);
        if (!start.lookingAt()) {
            throw new ConfigException("option " + JAAS_CONFIG + " names no supported login module; start it with"
                    + " PlainLoginModule or OAuthBearerLoginModule, followed by 'required'");
        }
        module = start.group(1);
        Set<String> known = module.equals("OAuthBearer") ? Set.of() : Set.of("username", "password");
        Matcher option = OPTION.matcher(line);
        int end = start.end();
        while (option.region(end, line.length()).lookingAt()) {
            String quoted = option.group(3);
            String value = quoted == null ? option.group(4) : quoted.replaceAll("\\\\(.)", "$1");
            if (!known.contains(option.group(1)) || options.put(option.group(1), value) != null) {
                throw new ConfigException("option " + JAAS_CONFIG + " has a repeated or unsupported option; give"
                        + " PlainLoginModule only username and password, and OAuthBearerLoginModule none");
            }
            end = option.end();
        }
        if (!line.substring(end).matches("\\s*;?\\s*")) {
            throw new ConfigException("option " + JAAS_CONFIG + " is malformed, or has several login modules; write"
                    + " MODULE required username=\"NAME\" password=\"SECRET\";");
        }
    }

    /** Returns the mechanism that the module stands for if {@code sasl.mechanism} is not set, or an empty string. */
    public String mechanism() {
        return switch (module) {
            case "Plain" -> "PLAIN";
            case "Scram" -> "SCRAM-SHA-256";
            case "OAuthBearer" -> "OAUTHBEARER";
            default -> "";
        };
    }

    /** Whether the module can serve a mechanism. Kafka's clients also take SCRAM's password from PlainLoginModule. */
    public boolean allows(String mechanism) {
        return module.isEmpty()
                || mechanism.equals(mechanism())
                || (mechanism.startsWith("SCRAM") && !module.equals("OAuthBearer"));
    }

    /** Returns the value of {@code username} or {@code password}, or an empty string. */
    public String option(String name) {
        return options.getOrDefault(name, "");
    }
}
