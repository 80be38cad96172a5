package dev.balsa.log.journal;

/**
 * Sizes of a journal.
 *
 * @param fileBytes size of a regular file, a multiple of 4 KiB
 * @param files number of files, at least 3: one to write, one to free, one in reserve
 * @param stagingBytes write buffer size, a multiple of 4 KiB
 */
public record JournalSettings(int fileBytes, int files, int stagingBytes) {
    private static final int MIN_BLOCKS = 4;

    public JournalSettings {
        if (fileBytes < MIN_BLOCKS * JournalBlock.BYTES || fileBytes % JournalBlock.BYTES != 0) {
            throw new IllegalArgumentException(
                    "a journal file of " + fileBytes + " bytes is too small or not a multiple of 4096");
        }
        if (files < 3) {
            throw new IllegalArgumentException("a journal needs at least 3 files, not " + files);
        }
    }
}
