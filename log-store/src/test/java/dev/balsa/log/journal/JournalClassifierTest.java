package dev.balsa.log.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.log.journal.JournalCrashImages.CrashImage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Mutates journal crash images and checks each classification against an oracle that knows the original. */
class JournalClassifierTest {
    private static final int IMAGES = 60;
    private static final int MUTATIONS = Integer.getInteger("balsa.classifier.mutations", 100_000) / IMAGES;

    private final ByteBuffer chunk = FileScan.allocateChunk(JournalCrashImages.FILE_BLOCKS);
    private int torn;
    private int corrupt;
    private int intact;
    private int undecidable;

    private record BlockAddress(long generation, int block) {}

    /** The unmodified journal with its frames and their bodies. */
    private record Original(CrashImage crashImage, List<ScannedFrame> frames, Map<Long, byte[]> bodies) {
        ScannedFrame last() {
            return frames.getLast();
        }

        BlockAddress address(ScannedFrame frame, int i) {
            return new BlockAddress(frame.file().generation(), frame.firstBlock() + i);
        }
    }

    @Test
    void corruptionIsNeverMistakenForTornWrite() throws IOException {
        for (int i = 0; i < IMAGES; i++) {
            checkMutations(7_000_000L + i, MUTATIONS);
        }
        System.out.printf(
                "Classifier: %d images: %d torn, %d corrupt, %d intact, of them %d undecidable%n",
                IMAGES * MUTATIONS, torn, corrupt, intact, undecidable);
        assertTrue(torn > 1000 && corrupt > 1000 && intact > 1000, "every classification must be exercised");
        // See "Ambiguous cases" in docs/reference/storage-format.md.
        assertTrue(
                undecidable > 100 && undecidable < IMAGES * MUTATIONS / 4,
                "a frame that is lost entirely, and so looks unwritten, must occur but not dominate");
    }

    /** Checks random mutations of one seed's crash image. */
    void checkMutations(long seed, int mutations) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        Original original = original(JournalCrashImages.random(random));
        for (int j = 0; j < mutations; j++) {
            Mutation mutation = new Mutation(original, random);
            mutation.mutate();
            try {
                check(original, mutation);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "seed " + seed + ", mutation " + j + ": " + mutation.description + " of " + original.frames(),
                        e);
            }
        }
    }

    @Test
    void unmodifiedJournalIsIntact() throws IOException {
        for (int i = 0; i < 30; i++) {
            Original original = original(JournalCrashImages.random(new SplittableRandom(i)));
            JournalScanResult scanResult = original.crashImage().image(chunk).classify();
            assertInstanceOf(JournalScanResult.Intact.class, scanResult);
            assertEquals(original.last().lsn() - 1, scanResult.provenLsn());
            assertEquals(original.last().lsn() + 1, scanResult.endLsn());
        }
    }

    @Test
    void blockOfAnotherDirectoryIsCorruption() throws IOException {
        Original original = original(JournalCrashImages.random(new SplittableRandom(1)));
        ScannedFrame first = original.frames().getFirst();
        byte[] content = original.crashImage().file(first.file().generation()).clone();
        ByteBuffer foreign = ByteBuffer.wrap(content);
        JournalBlock.writeHeader(
                foreign,
                first.firstBlock() * JournalBlock.BYTES,
                JournalCrashImages.OWNER + 1,
                first.header(),
                JournalCrashImages.FILE_BLOCKS,
                first.firstBlock(),
                0);
        JournalScanResult scanResult = original.crashImage()
                .with(first.file().generation(), content)
                .image(chunk)
                .classify();
        assertInstanceOf(JournalScanResult.Corrupt.class, scanResult);
    }

    @Test
    void corruptionReportsFilePositionFramesAndGroups() throws IOException {
        Original original = original(JournalCrashImages.random(new SplittableRandom(11)));
        ScannedFrame corrupted = original.frames().get(original.frames().size() / 2);
        byte[] content =
                original.crashImage().file(corrupted.file().generation()).clone();
        int position = corrupted.firstBlock() * JournalBlock.BYTES;
        content[position + 1000] ^= 4;
        JournalScanResult scanResult = original.crashImage()
                .with(corrupted.file().generation(), content)
                .image(chunk)
                .classify();
        JournalCorruption corruption = assertInstanceOf(JournalScanResult.Corrupt.class, scanResult)
                .corruption()
                .getFirst();
        assertEquals(JournalFile.name(corrupted.file().generation()), corruption.file());
        assertEquals(position, corruption.position());
        assertEquals(corrupted.lsn(), corruption.firstLsn());
        assertEquals(corrupted.lsn(), corruption.lastLsn());
        List<JournalRecord> lost =
                RecordCodec.decode(ByteBuffer.wrap(original.bodies().get(corrupted.lsn())));
        assertEquals(
                lost.stream().map(record -> record.group().value()).distinct().toList(),
                corruption.groups(),
                "the next frame names the groups when the list of the frame itself is gone");
    }

    private Original original(CrashImage crashImage) throws IOException {
        JournalImage image = crashImage.image(chunk);
        JournalScanResult scanResult = image.classify();
        if (!(scanResult instanceof JournalScanResult.Intact)) {
            fail("unmodified journal classified as " + scanResult);
        }
        Map<Long, byte[]> bodies = new TreeMap<>();
        for (ScannedFrame frame : scanResult.frames()) {
            bodies.put(frame.lsn(), image.body(frame));
        }
        return new Original(crashImage, scanResult.frames(), bodies);
    }

    private void check(Original original, Mutation mutation) throws IOException {
        JournalImage image = mutation.crashImage().image(chunk);
        JournalScanResult scanResult = image.classify();
        long provable = 0;
        boolean provenIsLost = false;
        for (ScannedFrame frame : original.frames()) {
            if (mutation.survivors(frame) > 0) {
                provable = Math.max(provable, frame.header().durableLsn());
            }
        }
        for (ScannedFrame frame : original.frames()) {
            provenIsLost |= frame.lsn() <= provable
                    && mutation.survivors(frame) < frame.header().blockCount();
        }
        if (scanResult instanceof JournalScanResult.Corrupt) {
            corrupt++;
            assertTrue(mutation.mayBeReportedCorrupt(), "no live block was corrupted, but got " + scanResult);
            return;
        }
        assertFalse(provenIsLost, () -> "a surviving later frame proves the loss, but got " + scanResult);
        assertTrue(scanResult.endLsn() > provable, "proven frames were discarded");
        long lsn = original.frames().getFirst().lsn();
        for (ScannedFrame frame : scanResult.frames()) {
            assertEquals(lsn++, frame.lsn());
            assertTrue(Arrays.equals(original.bodies().get(frame.lsn()), image.body(frame)), "wrong content");
        }
        assertEquals(scanResult.endLsn(), lsn);
        assertTrue(scanResult.provenLsn() <= provable, "a frame was considered durable without proof");
        switch (scanResult) {
            case JournalScanResult.Torn ignored -> torn++;
            case JournalScanResult.Intact ignored -> intact++;
            case JournalScanResult.Corrupt ignored -> throw new AssertionError();
        }
        if (scanResult.endLsn() <= original.last().lsn()) {
            ScannedFrame cut = original.frames().get((int)
                    (scanResult.endLsn() - original.frames().getFirst().lsn()));
            assertTrue(mutation.staleBlocks(cut) > 0, "a frame was discarded without evidence of a torn write");
            if (mutation.staleBlocks(cut) == cut.header().blockCount()) {
                undecidable++;
            }
        }
    }

    /** Random changes to a crash image; tracks which blocks became stale or corrupt. */
    private static final class Mutation {
        private final Original original;
        private final SplittableRandom random;
        private final Map<Long, byte[]> files = new TreeMap<>();
        private final Set<BlockAddress> stale = new HashSet<>();
        private final Set<BlockAddress> corruptBlocks = new HashSet<>();
        private String description = "";

        Mutation(Original original, SplittableRandom random) {
            this.original = original;
            this.random = random;
            files.putAll(original.crashImage().files());
        }

        CrashImage crashImage() {
            return new CrashImage(files);
        }

        void mutate() {
            int count = random.nextInt(4) == 0 ? 2 : 1;
            for (int i = 0; i < count; i++) {
                switch (random.nextInt(9)) {
                    case 0, 1 -> tearLast();
                    case 2, 3 -> flipBits();
                    case 4 -> zeros();
                    case 5 -> staleSomewhere();
                    case 6 -> truncate();
                    case 7 -> swap();
                    default -> loseLast();
                }
            }
        }

        private void tearLast() {
            ScannedFrame last = original.last();
            int blocks = last.header().blockCount();
            int mask = random.nextInt(1, Math.max(2, (1 << Math.min(blocks, 20)) - 1));
            for (int i = 0; i < blocks; i++) {
                if ((mask >> i % 20 & 1) != 0) {
                    makeStale(original.address(last, i));
                }
            }
            description += " tear-last:" + Integer.toBinaryString(mask);
        }

        private void loseLast() {
            if (random.nextInt(4) == 0) {
                ScannedFrame last = original.last();
                for (int i = 0; i < last.header().blockCount(); i++) {
                    makeStale(original.address(last, i));
                }
                description += " lose-last";
            } else {
                flipIn(original.address(
                        original.last(), random.nextInt(original.last().header().blockCount())));
            }
        }

        private void flipBits() {
            if (random.nextBoolean()) {
                ScannedFrame frame =
                        original.frames().get(random.nextInt(original.frames().size()));
                flipIn(original.address(frame, random.nextInt(frame.header().blockCount())));
            } else {
                flipIn(randomAddress());
            }
        }

        private void flipIn(BlockAddress address) {
            byte[] content = changed(address.generation());
            int at = address.block() * JournalBlock.BYTES;
            if (at + JournalBlock.BYTES > content.length) {
                return;
            }
            int flips = random.nextInt(1, 4);
            for (int i = 0; i < flips; i++) {
                // Favor block headers, where bugs are most likely.
                int reach = random.nextBoolean() ? JournalBlock.HEADER_BYTES : JournalBlock.BYTES;
                content[at + random.nextInt(reach)] ^= (byte) (1 << random.nextInt(8));
            }
            markCorrupt(address);
            description += " flip:" + address;
        }

        private void zeros() {
            BlockAddress address = randomAddress();
            byte[] content = changed(address.generation());
            int from = Math.min(content.length, address.block() * JournalBlock.BYTES + 512 * random.nextInt(8));
            int to = Math.min(content.length, from + 512 * random.nextInt(1, 30));
            byte[] before = content.clone();
            Arrays.fill(content, from, to, (byte) 0);
            for (int block = from / JournalBlock.BYTES; block * JournalBlock.BYTES < to; block++) {
                int at = block * JournalBlock.BYTES;
                int end = Math.min(content.length, at + JournalBlock.BYTES);
                if (!Arrays.equals(before, at, end, content, at, end)) {
                    markCorrupt(new BlockAddress(address.generation(), block));
                }
            }
            description += " zeros:" + address + "+" + (to - from);
        }

        private void staleSomewhere() {
            ScannedFrame frame =
                    original.frames().get(random.nextInt(original.frames().size()));
            BlockAddress address =
                    original.address(frame, random.nextInt(frame.header().blockCount()));
            makeStale(address);
            description += " stale:" + address;
        }

        private void truncate() {
            BlockAddress address = randomAddress();
            byte[] content = crashImage().file(address.generation());
            int length = random.nextInt(content.length + 1);
            files.put(address.generation(), Arrays.copyOf(content, length));
            for (int block = length / JournalBlock.BYTES; block < JournalCrashImages.FILE_BLOCKS; block++) {
                markCorrupt(new BlockAddress(address.generation(), block));
            }
            description += " truncate:" + address.generation() + "@" + length;
        }

        private void swap() {
            BlockAddress one = randomAddress();
            BlockAddress other = randomAddress();
            byte[] first = changed(one.generation());
            byte[] second = changed(other.generation());
            int at = one.block() * JournalBlock.BYTES;
            int otherAt = other.block() * JournalBlock.BYTES;
            if (at + JournalBlock.BYTES > first.length || otherAt + JournalBlock.BYTES > second.length) {
                return;
            }
            byte[] kept = Arrays.copyOfRange(first, at, at + JournalBlock.BYTES);
            System.arraycopy(second, otherAt, first, at, JournalBlock.BYTES);
            System.arraycopy(kept, 0, second, otherAt, JournalBlock.BYTES);
            markSwapped(one);
            markSwapped(other);
            description += " swap:" + one + "," + other;
        }

        /** An older-generation block moved to the same position in another file is stale rather than corrupt. */
        private void markSwapped(BlockAddress address) {
            ByteBuffer content = ByteBuffer.wrap(crashImage().file(address.generation()));
            int at = address.block() * JournalBlock.BYTES;
            boolean older = JournalBlock.isValid(content, at, JournalCrashImages.OWNER, address.block())
                    && JournalBlock.generation(content, at) < address.generation();
            if (older) {
                stale.add(address);
                corruptBlocks.remove(address);
            } else {
                markCorrupt(address);
            }
        }

        private void makeStale(BlockAddress address) {
            byte[] content = changed(address.generation());
            int at = address.block() * JournalBlock.BYTES;
            if (at + JournalBlock.BYTES > content.length) {
                return;
            }
            long generation = random.nextLong(address.generation());
            byte[] payload = new byte[JournalBlock.PAYLOAD_BYTES];
            random.nextBytes(payload);
            System.arraycopy(payload, 0, content, at + JournalBlock.HEADER_BYTES, payload.length);
            JournalBlock.writeHeader(
                    ByteBuffer.wrap(content),
                    at,
                    JournalCrashImages.OWNER,
                    new JournalBlock.FrameHeader(generation, random.nextLong(1, 50), 0, 3, 9000, 0),
                    JournalCrashImages.FILE_BLOCKS,
                    address.block(),
                    random.nextInt(3));
            stale.add(address);
            corruptBlocks.remove(address);
        }

        private void markCorrupt(BlockAddress address) {
            corruptBlocks.add(address);
            stale.remove(address);
        }

        private byte[] changed(long generation) {
            byte[] copy = crashImage().file(generation).clone();
            files.put(generation, copy);
            return copy;
        }

        private BlockAddress randomAddress() {
            Long[] generations = files.keySet().toArray(new Long[0]);
            return new BlockAddress(
                    generations[random.nextInt(generations.length)], random.nextInt(JournalCrashImages.FILE_BLOCKS));
        }

        /** Counts the frame's unchanged blocks. */
        int survivors(ScannedFrame frame) {
            int count = 0;
            for (int i = 0; i < frame.header().blockCount(); i++) {
                BlockAddress address = original.address(frame, i);
                count += isUnchanged(address) ? 1 : 0;
            }
            return count;
        }

        private boolean isUnchanged(BlockAddress address) {
            byte[] now = crashImage().file(address.generation());
            byte[] before = original.crashImage().file(address.generation());
            int from = address.block() * JournalBlock.BYTES;
            int to = from + JournalBlock.BYTES;
            return to <= now.length && Arrays.equals(now, from, to, before, from, to);
        }

        int staleBlocks(ScannedFrame frame) {
            int count = 0;
            for (int i = 0; i < frame.header().blockCount(); i++) {
                count += stale.contains(original.address(frame, i)) ? 1 : 0;
            }
            return count;
        }

        /**
         * Corruption may be reported if a live frame lost a block other than by a torn write, or if a block where
         * another frame could start is invalid.
         */
        boolean mayBeReportedCorrupt() {
            ScannedFrame last = original.last();
            for (ScannedFrame frame : original.frames()) {
                for (int i = 0; i < frame.header().blockCount(); i++) {
                    BlockAddress address = original.address(frame, i);
                    if (corruptBlocks.contains(address) || (frame.lsn() != last.lsn() && stale.contains(address))) {
                        return true;
                    }
                }
            }
            int count = original.frames().size();
            long before = original.frames().get(Math.max(0, count - 3)).file().generation();
            return corruptBlocks.stream().anyMatch(address -> address.block() == 0 || address.generation() >= before);
        }
    }
}
