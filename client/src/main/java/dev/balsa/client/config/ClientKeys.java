package dev.balsa.client.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;

/** Factories for client options, which accept the same value forms as Kafka's clients. */
public final class ClientKeys {
    public static final ConfigType<String> NON_EMPTY = ConfigType.ofText("a non-empty string", text -> {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("must not be empty");
        }
        return text;
    });

    /** A comma-separated string or an {@link Iterable}. Blank items are skipped; at least one item must remain. */
    public static final ConfigType<List<String>> LIST = new ConfigType<>("a comma-separated list", ClientKeys::items);

    /** An option of every client. */
    public static final ConfigKey<Boolean> SINGLE_ADDRESS = flag(
            "single.address",
            false,
            "connect only to bootstrap.servers, whose brokers forward the requests; for a load balancer, proxy or"
                    + " port forward");

    /** The listener name that Kafka's bootstrap lists may put before an address. */
    private static final Pattern LISTENER_NAME = Pattern.compile("^[A-Za-z][\\w-]*://");

    private ClientKeys() {}

    private static List<String> items(Object value) {
        Iterable<?> parts = value instanceof Iterable<?> items
                ? items
                : List.of(value.toString().split(",", -1));
        List<String> list = StreamSupport.stream(parts.spliterator(), false)
                .map(part -> String.valueOf(part).strip())
                .filter(part -> !part.isEmpty())
                .toList();
        if (list.isEmpty()) {
            throw new IllegalArgumentException("must not be empty");
        }
        return list;
    }

    /** A string option that defaults to empty. */
    public static ConfigKey<String> label(String name, String doc) {
        return new ConfigKey<>(name, ConfigType.ofText("any string", text -> text), "", doc);
    }

    /** A non-empty string option without a default. */
    public static ConfigKey<String> text(String name, String doc) {
        return new ConfigKey<>(name, NON_EMPTY, null, doc);
    }

    public static ConfigKey<Long> range(String name, long defaultValue, long min, long max, String doc) {
        return new ConfigKey<>(name, ConfigType.longNumber(min, max), Long.toString(defaultValue), doc);
    }

    /** An {@code int} option with a lower bound. */
    public static ConfigKey<Long> count(String name, int defaultValue, int min, String doc) {
        return range(name, defaultValue, min, Integer.MAX_VALUE, doc);
    }

    public static ConfigKey<Boolean> flag(String name, boolean defaultValue, String doc) {
        return new ConfigKey<>(name, ConfigType.flag(), Boolean.toString(defaultValue), doc);
    }

    public static ConfigKey<String> choice(String name, String defaultValue, List<String> words, String doc) {
        return new ConfigKey<>(name, ConfigType.choice(words), defaultValue, doc);
    }

    /** A required list of broker addresses. A prefix such as {@code PLAINTEXT://} is removed. */
    public static ConfigKey<List<String>> requiredList(String name, String doc) {
        ConfigType<List<String>> type = new ConfigType<>("a comma-separated list", value -> {
            List<String> addresses = items(value);
            // As a whole, since a password may have a comma.
            SecurityRules.checkNoCredentials(String.join(",", addresses));
            return addresses.stream().map(ClientKeys::withoutListenerName).toList();
        });
        return new ConfigKey<>(name, type, null, true, doc);
    }

    private static String withoutListenerName(String address) {
        Matcher prefix = LISTENER_NAME.matcher(address);
        if (!prefix.find()) {
            return address;
        }
        if (SecurityRules.suggestsTls(prefix.group()) || prefix.group().matches("(?i).*sasl.*")) {
            throw new IllegalArgumentException("remove " + prefix.group() + ", and set security.protocol instead");
        }
        return address.substring(prefix.end());
    }

    public static ConfigKey<Object> instance(String name, Class<?> of, String doc) {
        ConfigType<Object> type =
                new ConfigType<>("a class name, class or instance", value -> ClassOption.instance(name, value, of));
        return new ConfigKey<>(name, type, null, doc);
    }
}
