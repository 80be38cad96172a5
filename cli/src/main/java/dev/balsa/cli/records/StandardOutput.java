package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import java.io.BufferedOutputStream;
import java.io.IOException;

/** Buffered standard output whose {@link #flush} reports the write errors that {@link System#out} suppresses. */
final class StandardOutput extends BufferedOutputStream {
    StandardOutput() {
        super(System.out, 1 << 16);
    }

    @Override
    public synchronized void flush() throws IOException {
        super.flush();
        if (System.out.checkError()) {
            throw CommandFailure.outputFailed();
        }
    }
}
