package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Names, comments, messages and documentation use the standard term for a concept, and not one of its synonyms. */
class GlossaryTest {
    /** A word of a sentence, or of a name in camel case or snake case. */
    private static final Pattern WORD = Pattern.compile("[A-Z]?[a-z]+|[A-Z]+(?![a-z])");

    private static final List<Rule> RULES = List.of(
            new Rule("response, respond or result", List.of("answer", "unanswered")),
            new Rule("corrupt, corruption, or missing or corrupt", List.of("damag", "undamaged")),
            // "Refused" is missing, since it is the standard term for a connection.
            new Rule("reject or rejection", List.of("refuse ", "refuses", "refusing", "refusal"), "connection"),
            new Rule("again, or is reset", List.of("anew ")),
            new Rule("the name of the caller or thread", List.of("somebody", "nobody"), "getpwnam"),
            new Rule("timeout or linger", List.of("patience")),
            new Rule("in flight", List.of("under way ", "underway")),
            new Rule("checker, check or detect", List.of("judg", "convict")),
            new Rule("connection or queue", List.of("lane ", "lanes ")),
            new Rule("CPU time", List.of("processor time")),
            new Rule("grace period", List.of("probation")),
            new Rule("simulated time", List.of("virtual time", "virtual clock")));

    /**
     * @param avoided the beginnings of words; one that ends in a space is a whole word
     * @param exemptions words that make the rule skip their line
     */
    private record Rule(String replacement, List<String> avoided, List<String> exemptions) {
        Rule(String replacement, List<String> avoided, String... exemptions) {
            this(replacement, avoided.stream().map(word -> " " + word).toList(), List.of(exemptions));
        }

        boolean isBrokenBy(String words) {
            return avoided.stream().anyMatch(words::contains)
                    && exemptions.stream().noneMatch(words::contains);
        }
    }

    @Test
    void sourcesUseTheStandardTerms() {
        // The findings quote other software, and the changelog has to give the former names.
        List<String> violations = SourceTree.text().stream()
                .filter(source -> !source.isUnder("findings"))
                .filter(source -> !List.of("CHANGELOG.md", "GlossaryTest.java").contains(source.name()))
                .flatMap(source -> violations(source).stream())
                .toList();
        assertEquals(List.of(), violations);
    }

    @Test
    void findsWordsInNamesAndGivesTheReplacement() {
        var source = new SourceTree.Source(
                Path.of("A.java"), List.of("isOnProbation()", "MAX_LANES", "startANewPlane", "refuses connections"));
        assertEquals(
                List.of(
                        "A.java:1: isOnProbation() (write instead: grace period)",
                        "A.java:2: MAX_LANES (write instead: connection or queue)"),
                violations(source));
    }

    private static List<String> violations(SourceTree.Source source) {
        List<String> violations = new ArrayList<>();
        for (int i = 0; i < source.lines().size(); i++) {
            String line = source.lines().get(i);
            String words = words(line);
            for (Rule rule : RULES) {
                if (rule.isBrokenBy(words)) {
                    violations.add("%s:%d: %s (write instead: %s)"
                            .formatted(source.path(), i + 1, line.strip(), rule.replacement()));
                }
            }
        }
        return violations;
    }

    /** Returns the words of the line in lower case, each between two spaces. */
    private static String words(String line) {
        var words = new StringBuilder(" ");
        for (Matcher word = WORD.matcher(line); word.find(); ) {
            words.append(line, word.start(), word.end()).append(' ');
        }
        return words.toString().toLowerCase(Locale.ROOT);
    }
}
