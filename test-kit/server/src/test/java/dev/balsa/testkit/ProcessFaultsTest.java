package dev.balsa.testkit;

import org.junit.jupiter.api.Tag;

/** The same faults as signals to real processes. */
@Tag("full")
class ProcessFaultsTest extends BrokerFaultsTest {
    @Override
    boolean hasProcesses() {
        return true;
    }
}
