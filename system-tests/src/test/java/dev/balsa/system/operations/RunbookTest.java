package dev.balsa.system.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs every runbook of {@code docs/operations.md} as written. */
@Tag("full")
class RunbookTest {
    private static final int TESTED_RUNBOOKS = 8;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private RunbookSite site;

    @BeforeEach
    void install() throws Exception {
        site = new RunbookSite(directory, Duration.ofMinutes(3));
        assertEquals(TESTED_RUNBOOKS, site.headings().size(), "each of these needs a test: " + site.headings());
        site.run("for sample in ?/opt/balsa/conf/*; do echo journal.file.bytes=4MiB >> $sample; done");
        site.run(site.runbook("Install three nodes"));
        site.run("balsa topic create orders --partitions 1; seq 1 3 | balsa produce orders");
    }

    @AfterEach
    void stop() throws IOException {
        site.close();
    }

    /** Both versions of the upgrade are this build; {@code RollingUpgradeTest} covers a change of the level. */
    @Test
    void backupRestoreUpgradeAndChangedAddresses() throws Exception {
        String readOne = "balsa consume orders --group billing --from earliest --max-records 1";
        assertEquals("1\n", site.run(readOne));
        site.run(site.runbook("Back up"));
        assertEquals("2\n", site.run("echo after-backup | balsa produce orders; " + readOne));

        site.run(site.runbook("Restore a backup"));
        assertEquals("2\n", site.run(readOne));

        String features = site.run(site.runbook("Upgrade"));
        assertTrue(features.contains("feature level " + FeatureLevel.LATEST), features);

        site.run(site.runbook("Change addresses"));
        assertIntactAndWritable();
    }

    @Test
    void lostDiskAndLostMajority() throws Exception {
        site.run(site.runbook("Replace a lost disk"));

        // Only the disk that was just replaced survives.
        destroy("host1 host2");
        site.run("ssh host1 systemctl start balsa; ssh host2 systemctl start balsa");
        site.run("until [[ $(balsa cluster recover) != *Unreachable* ]]; do :; done");
        String plan = site.run(site.runbook("The nodes run again with empty disks"));
        assertTrue(plan.matches("(?s).*orders-0 +1,2 +broker 3 +records from offset 3 on.*"), plan);

        destroy("host2 host3");
        plan = site.run(site.runbook("The machines are gone"));
        assertTrue(plan.contains("--execute --lost-brokers 2,3"), plan);
        assertIntactAndWritable();
    }

    private void assertIntactAndWritable() throws Exception {
        assertEquals(
                "1\n2\n3\n4\n",
                site.run("echo 4 | balsa produce orders; balsa consume orders --from earliest --until-end"));
    }

    private void destroy(String hosts) throws Exception {
        site.run("for host in " + hosts
                + "; do ssh $host 'systemctl kill --signal=KILL balsa; rm -r /var/lib/balsa/data'; done");
    }
}
