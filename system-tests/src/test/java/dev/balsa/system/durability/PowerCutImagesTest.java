package dev.balsa.system.durability;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.cluster.SingleBroker;
import dev.balsa.chaos.disk.LoopVolume;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.system.support.Acknowledgements;
import dev.balsa.system.support.KeyedLoad;
import dev.balsa.system.support.LogContents;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Takes crash images of a running broker's disk at random times. A broker must recover from each without intervention,
 * with every record acknowledged before the image was taken.
 *
 * <p>For a longer run: {@code mvn verify -Pfull -pl system-tests -am -Dtest=PowerCutImagesTest
 * -Dsurefire.failIfNoSpecifiedTests=false -Dbalsa.test.args="-Dbalsa.chaos.images=1000"}.
 */
@Tag("full")
@Timeout(3_600)
class PowerCutImagesTest {
    private static final int IMAGES = Integer.getInteger("balsa.chaos.images", 20);
    private static final long SEED = Long.getLong("balsa.chaos.seed", 20_260_401L);
    private static final int IMAGES_PER_RUN = 10;
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 6;
    private static final long VOLUME_BYTES = 192L << 20;
    /** The default rate would fill the volume in 20 s, which copying the images can take on a busy machine. */
    private static final int RECORDS_PER_SECOND = 5_000;

    private static final Path HOME = Path.of("target/clusters/images").toAbsolutePath();

    private final SplittableRandom random = new SplittableRandom(SEED);

    private record CrashImage(LoopVolume volume, Path directory, Acknowledgements acknowledged) {}

    @BeforeAll
    static void requireLoopVolumes() {
        Requirement.loop(HOME);
    }

    @Test
    void everyCrashImageRecoversAcknowledgedRecords() throws Exception {
        int taken = 0;
        long records = 0;
        while (taken < IMAGES) {
            for (CrashImage crashImage : takeCrashImages(Math.min(IMAGES_PER_RUN, IMAGES - taken), new NioFileIo())) {
                try (LoopVolume volume = crashImage.volume();
                        SingleBroker broker = SingleBroker.start(crashImage.directory(), new NioFileIo())) {
                    LogContents log = LogContents.read(broker.bootstrap(), TOPIC, PARTITIONS);
                    assertEquals(
                            List.of(),
                            log.violations(crashImage.acknowledged()),
                            "crash image " + taken + " of seed " + SEED + " on " + volume.mountPoint());
                    records += log.size();
                }
                taken++;
            }
        }
        System.out.println("Crash images: " + taken + " of seed " + SEED + ", " + records + " records read, none lost");
        assertTrue(records > taken * 100L, "void: too few records");
    }

    /** Negative control: crash images must show data loss if fsync is a no-op. */
    @Test
    void detectsDataLossWhenFsyncIsSkipped() throws Exception {
        int lost = 0;
        for (CrashImage crashImage : takeCrashImages(4, new NoSyncFileIo())) {
            try (LoopVolume _ = crashImage.volume()) {
                lost += isIntact(crashImage) ? 0 : 1;
            }
        }
        assertTrue(lost > 0, "no data was lost without fsync, so the images do not model a power cut");
    }

    private static boolean isIntact(CrashImage crashImage) {
        try (SingleBroker broker = SingleBroker.start(crashImage.directory(), new NioFileIo())) {
            return LogContents.read(broker.bootstrap(), TOPIC, PARTITIONS)
                    .violations(crashImage.acknowledged())
                    .isEmpty();
        } catch (IOException | RuntimeException | AssertionError failure) {
            return false;
        }
    }

    /** Starts a broker on a new file system and takes crash images under load. */
    private List<CrashImage> takeCrashImages(int count, FileIo files) throws Exception {
        List<CrashImage> crashImages = new ArrayList<>();
        PausableFileIo pausable = new PausableFileIo(files);
        Path mountPoint = HOME.resolve("disk");
        try (LoopVolume volume = LoopVolume.create(HOME.resolve("disk.img"), mountPoint, VOLUME_BYTES)) {
            Path directory = mountPoint.resolve("broker");
            try (SingleBroker broker = SingleBroker.start(directory, pausable)) {
                broker.createTopic(TOPIC, PARTITIONS);
                try (KeyedLoad load = new KeyedLoad(broker.bootstrap(), TOPIC, PARTITIONS, 24, RECORDS_PER_SECOND)) {
                    load.start();
                    for (int i = 0; i < count; i++) {
                        long target = load.acknowledgedCount() + 1 + random.nextInt(3_000);
                        await().atMost(Duration.ofSeconds(30))
                                .pollInterval(Duration.ofMillis(1))
                                .until(() -> load.acknowledgedCount() >= target);
                        Acknowledgements acknowledged = load.acknowledgedSoFar();
                        Path copied = HOME.resolve("image-" + i);
                        Path image = HOME.resolve("image-" + i + ".img");
                        LoopVolume copy = pausable.whilePaused(() -> volume.copy(image, copied));
                        crashImages.add(new CrashImage(copy, copied.resolve("broker"), acknowledged));
                    }
                    load.finish();
                    assertEquals(List.of(), load.failures());
                }
            }
        }
        assertFalse(crashImages.isEmpty());
        return crashImages;
    }
}
