package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.mirror.Source.SourceRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordDiffTest {
    /** A log has one word for each offset: a key and a value, a key alone for a tombstone, or a dot for a gap. */
    @ParameterizedTest
    @CsvSource({
        "false, a1 . b1,     a1 . b1,",
        "false, a1 . b1,     a1 . b2,  records at offset 2 differ",
        "false, a1 a2 a3,    a1 . a3,  only the source has a record at offset 1",
        "false, a1 . .,      a1 . b1,  only the copy has a record at offset 2",
        "true,  a1 a2 b1,    . a2 b1,",
        "true,  . . b1,      a1 a b1,",
        "true,  a1 a .,      . . .,",
        "true,  . b1 c1 a2,  a1 b1 c1,",
        "true,  . . b1,      a1 . b1,  no longer has the key at offset 0",
        "true,  a1 . b1,     a1 . .,   only the source has a record at offset 2",
        "true,  a1 a2 b1,    a3 a2 b1, records at offset 0 differ"
    })
    void findsOnlyWhatCompactionCannotExplain(boolean isCompacted, String source, String copy, String expected) {
        var diff = new RecordDiff(isCompacted, 3);
        diff.compare(log(source), log(copy), Long.MAX_VALUE);

        String found = diff.difference();
        assertTrue(expected == null ? found == null : found != null && found.contains(expected), found);
    }

    private static Deque<SourceRecord> log(String text) {
        Deque<SourceRecord> records = new ArrayDeque<>();
        String[] words = text.split(" ");
        for (int offset = 0; offset < words.length; offset++) {
            byte[] word = words[offset].getBytes(StandardCharsets.UTF_8);
            if (word[0] != '.') {
                records.add(new SourceRecord(
                        new BatchRecord(
                                offset,
                                0,
                                ByteBuffer.wrap(word, 0, 1),
                                word.length == 1 ? null : ByteBuffer.wrap(word, 1, 1),
                                List.of()),
                        false));
            }
        }
        return records;
    }
}
