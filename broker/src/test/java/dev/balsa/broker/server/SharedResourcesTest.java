package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A new limit, row of the heap or thread pool must say how clients share it. */
class SharedResourcesTest {
    private static final Path PAGE = Path.of("../docs/reference/limits.md");

    @Test
    void everyResourceHasAnAllowanceAFairShareAndAReserve() throws Exception {
        List<List<String>> rows = Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals("<!-- sharing: begin -->"))
                .skip(3)
                .takeWhile(line -> !line.equals("<!-- sharing: end -->"))
                .map(line -> List.of(line.substring(1, line.length() - 1).split("\\|", -1)))
                .toList();
        for (List<String> cells : rows) {
            assertEquals(4, cells.size(), cells.toString());
            assertFalse(cells.stream().anyMatch(String::isBlank), cells.toString());
        }
        String listed = rows.stream().map(List::getFirst).collect(Collectors.joining());

        List<String> missing = Stream.of(
                        Arrays.stream(Limit.values()).map(Limit::id),
                        Arrays.stream(HeapUse.values()).map(HeapUse::id),
                        pools(BrokerThreads.class),
                        pools(Class.forName("dev.balsa.broker.http.CallThreads"))
                                .filter(name -> !name.equals("timer")))
                .flatMap(names -> names)
                .filter(name -> !listed.contains("`" + name + "`"))
                .toList();

        assertEquals(List.of(), missing, "add them to the table under Fairness in " + PAGE);
    }

    private static Stream<String> pools(Class<?> threads) {
        return Arrays.stream(threads.getRecordComponents())
                .filter(component -> ExecutorService.class.isAssignableFrom(component.getType()))
                .map(RecordComponent::getName);
    }
}
