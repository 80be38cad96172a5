package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.arch.SourceTree.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A reader can follow the pages in any order on one local cluster, and no page fails because its topic exists. */
class ExampleTopicsTest {
    private static final Pattern CREATES = Pattern.compile("(?m)(?:^(?:\\./)?balsa topic create "
            + "|admin\\.create_topic\\(\"|\\{\"name\": \"(?=.*\"partitions\"))([\\w-]+)");

    /** The local cluster creates the topic of a first write. */
    private static final Pattern WRITES = Pattern.compile(
            "(?:balsa produce |-P -t |\\.send\\(\"|ProducerRecord<>\\(\"|createTopic\\(')([a-z][\\w-]*)");

    @Test
    void noOtherPageUsesATopicThatAPageCreates() {
        List<Source> pages = SourceTree.text().stream()
                .filter(source -> source.name().endsWith(".md"))
                .toList();
        assertFalse(pages.stream().allMatch(page -> topics(CREATES, page).isEmpty()));
        List<String> collisions = new ArrayList<>();
        for (Source page : pages) {
            for (String topic : topics(CREATES, page)) {
                pages.stream()
                        .filter(other -> !other.equals(page) && uses(other, topic))
                        .forEach(other -> collisions.add(topic + ": " + page.path() + " and " + other.path()));
            }
        }
        assertEquals(List.of(), collisions);
    }

    private static boolean uses(Source page, String topic) {
        return topics(CREATES, page).contains(topic) || topics(WRITES, page).contains(topic);
    }

    private static Set<String> topics(Pattern pattern, Source page) {
        return pattern.matcher(String.join("\n", page.lines()))
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
    }
}
