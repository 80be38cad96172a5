package dev.balsa.broker;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.balsa.broker.config.ConfigReader;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FaultSeamsTest {
    @TempDir
    Path directory;

    private final ResourceStack opened = new ResourceStack();
    private final BrokerPorts machine = BrokerPorts.system();

    private FaultInjection seams(boolean isEnabled) throws Exception {
        return FaultInjection.of(
                BrokerSettings.of(new ConfigReader()
                        .overrides(Map.of(
                                "log.dir", directory.toString(), "fault.injection.enable", Boolean.toString(isEnabled)))
                        .read()),
                machine,
                opened,
                () -> {});
    }

    @Test
    void whereItIsOffNothingStandsBetween() throws Exception {
        FaultInjection seams = seams(false);
        Runnable work = () -> {};
        assertSame(machine, seams.ports());
        assertSame(NETWORK, seams.wrap(NETWORK));
        assertSame(HOST, seams.wrap(HOST));
        assertSame(work, seams.periodic(work));
    }

    @Test
    void whereItIsOnEverythingHasItsFrontAndEndsWithTheBroker() throws Exception {
        FaultInjection seams = seams(true);
        assertNotSame(machine.files(), seams.ports().files());
        assertNotSame(machine.wallClock(), seams.ports().wallClock());
        assertNotSame(NETWORK, seams.wrap(NETWORK));
        assertNotSame(HOST, seams.wrap(HOST));
        opened.close();
    }

    private static final PeerTransport NETWORK = new PeerTransport() {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {}

        @Override
        public void close() {}
    };

    private static final PeerListener HOST = new PeerListener() {
        @Override
        public void onMessages(List<GroupMessage> messages) {}

        @Override
        public void onUnreachable(int brokerId) {}

        @Override
        public void onConnectionRefused(int brokerId) {}
    };
}
