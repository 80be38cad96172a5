package dev.balsa.log.segment;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;

/** Segments removed from the log whose files await deletion, oldest first. Writer only. */
final class RetiredSegments {
    private final SegmentDirectory directory;
    private final ArrayDeque<ClosedSegment> segments = new ArrayDeque<>();

    RetiredSegments(SegmentDirectory directory) {
        this.directory = directory;
    }

    void add(List<ClosedSegment> more) {
        segments.addAll(more);
    }

    /**
     * Deletes the files. The manifest that omits them must be durable, so that recovery recognizes files that reappear
     * after a crash.
     *
     * @return whether the directory changed and needs a later fsync
     */
    boolean delete() throws IOException {
        boolean isChanged = false;
        for (ClosedSegment segment = segments.peek(); segment != null; segment = segments.peek()) {
            directory.invalidateIndex(segment.path());
            directory.delete(segment.path());
            directory.delete(directory.index(segment.header().baseOffset()));
            segments.remove();
            isChanged = true;
        }
        return isChanged;
    }
}
