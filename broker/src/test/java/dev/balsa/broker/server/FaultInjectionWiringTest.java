package dev.balsa.broker.server;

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

class FaultInjectionWiringTest {
    @TempDir
    Path directory;

    private final ResourceStack opened = new ResourceStack();
    private final BrokerDependencies system = BrokerDependencies.system();

    private FaultInjection injection(boolean isEnabled) throws Exception {
        return FaultInjection.of(
                BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                        .overrides(Map.of(
                                "log.dir", directory.toString(), "fault.injection.enable", Boolean.toString(isEnabled)))
                        .read()),
                system,
                opened,
                () -> {});
    }

    @Test
    void wrapsNothingWhenDisabled() throws Exception {
        FaultInjection injection = injection(false);
        Runnable work = () -> {};
        assertSame(system, injection.dependencies());
        assertSame(NETWORK, injection.wrap(NETWORK));
        assertSame(HOST, injection.wrap(HOST));
        assertSame(work, injection.periodic(work));
    }

    @Test
    void wrapsPortsAndTransportWhenEnabled() throws Exception {
        FaultInjection injection = injection(true);
        assertNotSame(system.files(), injection.dependencies().files());
        assertNotSame(system.wallClock(), injection.dependencies().wallClock());
        assertNotSame(NETWORK, injection.wrap(NETWORK));
        assertNotSame(HOST, injection.wrap(HOST));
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
