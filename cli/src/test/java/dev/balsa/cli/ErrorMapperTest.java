package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.InvalidPartitionsException;
import org.junit.jupiter.api.Test;

class ErrorMapperTest {
    @Test
    void tooManyPartitionsAreNotMetWithAdviceToRequestMore() {
        var rejected = new InvalidPartitionsException("a topic must have 1 to 2000 partitions, not 60000", true);

        String advice = ErrorMapper.of(rejected).advice();

        assertTrue(advice.contains("within this limit"), advice);
    }
}
