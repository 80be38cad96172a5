package dev.balsa.log;

import java.io.IOException;
import java.io.InputStream;

/** The files of a closed segment whose entries have just been verified. */
public interface SegmentFiles {
    RemoteSegment description();

    /** The content of the {@code .idx} file. */
    byte[] index();

    /** Opens the {@code .log} file. The stream fails before its last bytes if they no longer have the checksum. */
    InputStream openLog() throws IOException;

    /** Hints that the segment will not be read soon. */
    void dropPageCache() throws IOException;
}
