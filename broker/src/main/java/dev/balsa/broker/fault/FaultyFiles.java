package dev.balsa.broker.fault;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** File I/O that simulates a slow, full or failing disk while such a fault is active. */
public final class FaultyFiles extends ForwardingFileIo {
    private final ActiveFaults faults;

    public FaultyFiles(FileIo disk, ActiveFaults faults) {
        super(disk);
        this.faults = faults;
    }

    private void sync() throws IOException {
        if (faults.failsSync()) {
            throw new SyncFailedException("Input/output error, injected as a fault");
        }
    }

    /**
     * Uses direct I/O only for segments. The journal overwrites allocated blocks, so its direct writes would survive a
     * simulated power cut without an fsync, and hide a missing one. A segment grows, and loses its unsynced size.
     */
    @Override
    public FileHandle openDirect(Path path) throws IOException {
        return path.toString().endsWith(".log") ? super.openDirect(path) : open(path);
    }

    @Override
    protected FileHandle wrap(Path path, FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                // Check the fault first, because size() is a system call.
                if (faults.isDiskFull() && position + source.remaining() > size()) {
                    throw new IOException("No space left on device, injected as a fault");
                }
                super.write(source, position);
            }

            @Override
            public void force() throws IOException {
                sync();
                super.force();
            }
        };
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        sync();
        super.syncDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return faults.isDiskFull() ? 0 : super.usableBytes(directory);
    }
}
