package dev.balsa.testkit;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** One cluster for all tests of a class. Each test starts after a reset, with the empty topic {@code orders}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
abstract class SharedCluster {
    Control kit;

    boolean hasProcesses() {
        return false;
    }

    @BeforeAll
    void startCluster() throws Exception {
        kit = Control.start(3, hasProcesses());
    }

    @BeforeEach
    void reset() {
        kit.post("/reset", "");
        kit.post("/topics", "{'name': 'orders'}");
    }

    @AfterAll
    void stopCluster() {
        kit.close();
    }
}
