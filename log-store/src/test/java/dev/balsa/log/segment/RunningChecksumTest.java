package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class RunningChecksumTest {
    @Test
    void equalsTheChecksumOfAllBytes() {
        SplittableRandom random = new SplittableRandom(1);
        byte[] header = {1, 2, 3};
        RunningChecksum running = new RunningChecksum(ByteBuffer.wrap(header));
        CRC32C expected = new CRC32C();
        expected.update(header);
        for (int index = 1; index <= 300; index++) {
            int bytes = index == 100 ? 17 << 20 : random.nextInt(1 << random.nextInt(8, 19));
            Entry entry = random.nextInt(4) == 0
                    ? EntryFrame.control(EntryKind.progress(64), index, 1, index, 1_000, new byte[bytes])
                    : TestEntries.data(index, 1, index, 1, 1_000, bytes, random);
            running.add(entry);
            expected.update(entry.frame());
            assertEquals((int) expected.getValue(), running.value(), "entry " + index + " of " + bytes + " bytes");
        }
    }
}
