package dev.balsa.broker.metadata;

import java.util.Map;
import java.util.stream.Stream;

/** A value that one source gives an option; Kafka calls it a synonym (KIP-226). */
public record OptionSetting(String name, String value, Source source) {
    /** In order of precedence. */
    public enum Source {
        TOPIC,
        GROUP,
        BROKER,
        CLUSTER,
        FILE,
        DEFAULT
    }

    /** Returns the setting of an option among these, if there is one. */
    public static Stream<OptionSetting> in(Map<String, String> options, String name, Source source) {
        String value = options.get(name);
        return value == null ? Stream.empty() : Stream.of(new OptionSetting(name, value, source));
    }

    /** Returns the settings of a broker option in order of precedence, without its default. */
    public static Stream<OptionSetting> ofBroker(
            MetadataImage image, int brokerId, Map<String, String> file, String name) {
        return Stream.of(
                        in(image.configs(ConfigScope.broker(brokerId)), name, Source.BROKER),
                        in(image.configs(ConfigScope.CLUSTER), name, Source.CLUSTER),
                        in(file, name, Source.FILE))
                .flatMap(settings -> settings);
    }
}
