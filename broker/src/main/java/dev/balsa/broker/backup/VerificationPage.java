package dev.balsa.broker.backup;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.ObjectProblem;
import dev.balsa.proto.v1.VerifyBackupResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Checks the sizes and checksums of the next objects of a backup. A page can end inside an object, and its token holds
 * the whole position, so that any broker can continue. Blocking, and for one use.
 */
final class VerificationPage {
    private static final Pattern TOKEN =
            Pattern.compile("(\\d{1,9})-(\\d{1,9})-(\\d{1,18})-(\\d{1,10})-(\\d{1,18})-(\\d{1,18})");
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_READS = 200;
    private static final int READ_BYTES = 4 << 20;
    private static final int CRC32C_POLYNOMIAL = 0x82F63B78;

    private final MonotonicClock clock;
    private final VerifyBackupResponse.Builder response = VerifyBackupResponse.newBuilder();

    private final CRC32C checksum;

    /** 0 for the metadata and the coordinators, followed by one for each partition. */
    private int section;

    private int object;
    private long position;

    VerificationPage(String token, MonotonicClock clock) throws FailureException {
        Matcher fields = TOKEN.matcher(token.isEmpty() ? "0-0-0-0-0-0" : token);
        if (!fields.matches()) {
            throw FailureException.invalid("page_token is invalid; pass the previous next_page_token, or none");
        }
        this.clock = clock;
        section = Integer.parseInt(fields.group(1));
        object = Integer.parseInt(fields.group(2));
        position = Long.parseLong(fields.group(3));
        checksum = resume((int) Long.parseLong(fields.group(4)));
        response.setCheckedObjects(Long.parseLong(fields.group(5))).setCheckedBytes(Long.parseLong(fields.group(6)));
    }

    /** @throws IOException if the store fails or the backup has another format version; it may be intact then */
    VerifyBackupResponse verify(ObjectStore store, String manifestKey) throws IOException {
        String key = manifestKey;
        try {
            BackupManifest manifest = StoredObjects.readManifest(store, key);
            response.setTotalBytes(manifest.getBackup().getSizeBytes());
            if (section == 0 && object == 0 && position == 0) {
                checkCopies(store, StoredObjects.describe(key, StoredObjects.encode(manifest)));
            }
            key = manifest.getContents().getKey();
            BackupContents contents = StoredObjects.read(store, manifest.getContents(), BackupContents.parser());
            verify(
                    store,
                    NeededObject.ofCluster(manifest, contents).stream()
                            .map(NeededObject::object)
                            .toList(),
                    contents.getTopicsList().stream()
                            .flatMap(topic -> topic.getPartitionsList().stream())
                            .toList());
        } catch (ObjectStoreException e) {
            response.addProblems(BackupCatalog.problem(key, e));
        }
        return response.build();
    }

    /** Reads an object that is stored twice, which is lost only if both copies are. */
    private void checkCopies(ObjectStore store, StoredObject expected) throws IOException {
        List<ObjectProblem.Builder> problems = new ArrayList<>();
        List<StoredObject> copies = StoredObjects.copies(expected);
        for (StoredObject copy : copies) {
            StoredObjects.findCorruption(store, copy, /* reads= */ true)
                    .ifPresent(problem -> problems.add(
                            ObjectProblem.newBuilder().setKey(copy.getKey()).setProblem(problem)));
        }
        if (!problems.isEmpty()) {
            response.addProblems(problems.getFirst().setRecoverable(problems.size() < copies.size()));
        }
    }

    private void verify(ObjectStore store, List<StoredObject> first, List<PartitionBackupSummary> partitions)
            throws IOException {
        long startNanos = clock.nanos();
        List<StoredObject> objects = null;
        for (int reads = 0; section <= partitions.size(); reads++) {
            if (reads == MAX_READS || (reads > 0 && clock.nanos() - startNanos > MAX_NANOS)) {
                response.setNextPageToken(section + "-" + object + "-" + position + "-" + checksum.getValue() + "-"
                        + response.getCheckedObjects() + "-" + response.getCheckedBytes());
                return;
            }
            if (objects == null) {
                objects = section == 0 ? first : objectsOf(store, partitions.get(section - 1));
            }
            if (object >= objects.size() || readNext(store, objects.get(object))) {
                response.setCheckedObjects(response.getCheckedObjects() + 1);
                position = 0;
                checksum.reset();
                if (++object >= objects.size()) {
                    section++;
                    object = 0;
                    objects = null;
                }
            }
        }
    }

    private List<StoredObject> objectsOf(ObjectStore store, PartitionBackupSummary partition) throws IOException {
        List<StoredObject> objects = new ArrayList<>(List.of(partition.getDescription()));
        try {
            objects.addAll(StoredObjects.read(store, partition.getDescription(), PartitionBackup.parser())
                    .getObjectsList());
        } catch (ObjectStoreException e) {
            report(partition.getDescription(), e);
            objects.clear();
        }
        return objects;
    }

    /** Returns whether the object is finished. */
    private boolean readNext(ObjectStore store, StoredObject expected) throws IOException {
        if (ObjectKeys.otherCopy(expected.getKey()).isPresent()) {
            checkCopies(store, expected);
            response.setCheckedBytes(response.getCheckedBytes() + expected.getSizeBytes());
            return true;
        }
        int length = Math.clamp(expected.getSizeBytes() - position, 0, READ_BYTES);
        boolean isLast = position + length >= expected.getSizeBytes();
        try {
            // The extra byte detects an object that is too long.
            byte[] bytes = StoredObjects.get(store, expected.getKey(), position, isLast ? length + 1 : length);
            checksum.update(bytes);
            position += length;
            response.setCheckedBytes(response.getCheckedBytes() + length);
            if (bytes.length != length) {
                throw new ObjectStoreException(
                        ObjectStoreException.Kind.CORRUPT, "its size is not " + expected.getSizeBytes() + " bytes");
            }
            if (isLast && (int) checksum.getValue() != expected.getChecksum()) {
                throw new ObjectStoreException(ObjectStoreException.Kind.CORRUPT, "it fails its checksum");
            }
            return isLast;
        } catch (ObjectStoreException e) {
            report(expected, e);
            return true;
        }
    }

    private void report(StoredObject found, ObjectStoreException e) throws ObjectStoreException {
        response.addProblems(BackupCatalog.problem(found.getKey(), e)
                .setRecoverable(found.getKey().endsWith(".idx")));
    }

    /** {@link CRC32C} cannot be seeded, so this runs it backwards to find the four bytes that have the value. */
    private static CRC32C resume(int value) {
        int register = ~value;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            register = register < 0 ? ((register ^ CRC32C_POLYNOMIAL) << 1) | 1 : register << 1;
        }
        var checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, Integer.reverseBytes(~register)));
        return checksum;
    }
}
