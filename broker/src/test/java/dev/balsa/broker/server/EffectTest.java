package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.common.config.ConfigKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps {@link Effect} complete. {@link AuthorizationMatrixTest} does so for the calls, which it asks a broker for. */
class EffectTest {
    @Test
    void everyOptionIsClassified() {
        Set<String> options = new TreeSet<>();
        Stream.of(TopicOption.ALL, BrokerSettings.OPTIONS.group(), BrokerSettings.OPTIONS.dynamic())
                .flatMap(all -> all.values().stream())
                .filter(ConfigKey::hasEffect)
                .forEach(option -> options.add(option.name()));
        TopicOption.values().stream()
                .filter(option -> !option.brokerKey().equals(option.key()))
                .forEach(option -> options.remove(option.brokerKey()));
        BrokerSettings.OPTIONS.group().keySet().forEach(name -> options.remove(GroupOptions.BROKER_PREFIX + name));
        assertEquals(options, Effect.OF_OPTIONS.keySet());
    }

    @Test
    void administrativeOptionsNeedAlterOnTheCluster() {
        assertEquals(
                BrokerSettings.OPTIONS.names(Trait.GUARDS_BACKUPS).stream()
                        .sorted()
                        .toList(),
                Effect.ADMINISTRATIVE
                        .names()
                        .filter(Effect.OF_OPTIONS::containsKey)
                        .toList());
    }

    @Test
    void everyIndirectEffectIsAttempted() {
        assertEquals(
                Effect.INDIRECT.names().sorted().toList(),
                IndirectEffectsTest.attempts()
                        .map(IndirectEffectsTest.Attempt::through)
                        .distinct()
                        .sorted()
                        .toList());
    }

    @Test
    void everyGrantedEffectIsDocumented() throws IOException {
        String page = Files.readString(Path.of("../docs/reference/access-control.md"));
        String section = page.substring(page.indexOf("### Indirect effects"), page.indexOf("### When a change"));
        assertEquals(
                List.of(),
                Effect.GRANTED
                        .names()
                        .filter(name -> !section.contains("`" + name + "`"))
                        .toList());
    }
}
