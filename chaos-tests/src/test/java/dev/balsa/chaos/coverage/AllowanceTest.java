package dev.balsa.chaos.coverage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AllowanceTest {
    private static final int MIN_WORDS = 4;
    private static final int SCREEN_LINES = 30;

    @ParameterizedTest
    @EnumSource
    void pageOfItsKindStatesIt(Allowance allowance) throws IOException {
        switch (allowance.kind()) {
            case ORDINARY -> assertQuotes("guarantees.md", allowance.quote());
            case DISASTER -> assertQuotes("disasters.md", allowance.quote());
            case HARNESS -> assertEquals("", allowance.quote(), "what users must know is no matter of the harness");
        }
    }

    private static void assertQuotes(String page, String quote) throws IOException {
        assertTrue(words(quote) >= MIN_WORDS, "quote the line of " + page + " that states the exception");
        assertTrue(reference(page).replaceAll("\\s+", " ").contains(quote), page + " lacks: " + quote);
    }

    @ParameterizedTest
    @EnumSource
    void saysWhyTheProductCannotBeFixed(Allowance allowance) {
        String why = allowance.whyUnfixable();
        assertTrue(words(why) >= MIN_WORDS && why.endsWith("."), "fix the product, or say in a sentence why not");
        assertEquals(
                List.of(allowance),
                Stream.of(Allowance.values())
                        .filter(other -> other.whyUnfixable().equals(why))
                        .toList(),
                "each allowance needs a reason of its own");
    }

    @Test
    void failureModelAndPromisesFitOnOneScreen() throws IOException {
        List<String> opening = reference("guarantees.md")
                .lines()
                .takeWhile(line -> !line.equals("## Writes"))
                .toList();
        assertTrue(opening.containsAll(List.of("## Failure model", "## Promises")), opening::toString);
        assertTrue(opening.size() <= SCREEN_LINES, "move details to the section of their subject");
    }

    @ParameterizedTest
    @EnumSource(Invariant.class)
    @EnumSource(MigrationInvariant.class)
    void invariantIsDocumented(Counter invariant) throws IOException {
        String page = Files.readString(Path.of("../docs/internals/cluster-testing.md"));
        assertTrue(page.contains("`" + invariant.text() + "`"), "cluster-testing.md lacks " + invariant.text());
    }

    private static String reference(String page) throws IOException {
        return Files.readString(Path.of("../docs/reference", page));
    }

    private static long words(String text) {
        return Pattern.compile("\\S+").matcher(text).results().count();
    }
}
