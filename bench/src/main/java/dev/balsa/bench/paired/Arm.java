package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.LogCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A column of the report. Arms that differ only in their switches share a cluster.
 *
 * @param switchFile one byte, which a build with temporary switches maps into memory
 */
record Arm(String name, LogCluster cluster, Path switchFile, byte switches) {
    /** Overwrites the byte in place, since truncating a mapped file would crash the brokers. */
    void activate() throws IOException {
        Files.write(switchFile, new byte[] {switches}, StandardOpenOption.WRITE);
    }
}
