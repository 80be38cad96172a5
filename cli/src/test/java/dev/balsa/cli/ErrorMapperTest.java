package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.InvalidPartitionsException;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

class ErrorMapperTest {
    @Test
    void tooManyPartitionsAreNotMetWithAdviceToRequestMore() {
        var rejected = new InvalidPartitionsException("a topic must have 1 to 2000 partitions, not 60000", true);

        String advice = ErrorMapper.of(rejected).advice();

        assertTrue(advice.contains("within this limit"), advice);
    }

    @Test
    void onlyErrorsOfFilesBlameTheDisk() {
        String disk = "check the path and the disk";
        assertEquals(disk, advice(new IOException("No space left on device")));
        assertEquals(disk, advice(new IOException("cannot format", new FileSystemException("/data"))));
        assertEquals(
                "another port, or stop the process that uses it",
                advice(new IOException("cannot listen on listener=x:1", new BindException("Address already in use"))));
        assertNotEquals(disk, advice(new IOException("The cluster did not become healthy")));
    }

    @Test
    void aWrappedFailureKeepsItsRemedy() {
        var failure = new CommandFailure(ExitCode.USAGE, "the cause", "its remedy");

        assertEquals("its remedy", advice(new IOException("outer", new IOException("inner", failure))));
    }

    private static String advice(Exception problem) {
        return ErrorMapper.of(problem).advice();
    }
}
