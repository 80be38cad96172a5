package dev.balsa.system.kit;

import org.junit.jupiter.api.Tag;

/** The same faults as signals to real processes. */
@Tag("full")
class ProcessFaultsTest extends BrokerFaultsTest {
    @Override
    boolean hasProcesses() {
        return true;
    }
}
