package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.mirror.FetchSize.Traffic;
import java.util.List;
import org.junit.jupiter.api.Test;

class FetchSizeTest {
    private static final Traffic IDLE = new Traffic(20, 1_000);

    private final FetchSize size = new FetchSize();

    @Test
    void slowResponseOfOneBrokerShrinksTheSizeToASecondOfItsLink() {
        assertTrue(adjust(IDLE, new Traffic(0, 500_000)));
        assertEquals(250_000, size.bytes());
    }

    @Test
    void largeBatchIsNotRequestedAgainAndAgain() {
        assertTrue(adjust(new Traffic(0, 500_000)));
        assertFalse(adjust(new Traffic(0, 400_000)));
        assertFalse(adjust(new Traffic(1, 5_000_000)));

        assertTrue(adjust(new Traffic(0, 1)));
        assertFalse(adjust(new Traffic(0, 1)));
        assertEquals(FetchSize.MIN_BYTES, size.bytes());
    }

    @Test
    void idleAndUnreachableBrokersChangeNothing() {
        assertFalse(adjust(IDLE, Traffic.NONE));
        assertTrue(adjust(new Traffic(0, 500_000)));
        assertFalse(adjust(IDLE, Traffic.NONE));
    }

    @Test
    void sizeGrowsBackOnceTheLinkIsFast() {
        assertTrue(adjust(new Traffic(0, 1)));
        for (int step = 0; step < 4; step++) {
            assertTrue(adjust(IDLE, new Traffic(10, 10L * size.bytes())));
        }
        assertFalse(adjust(new Traffic(10, 10L * size.bytes())));
        assertEquals(FetchSize.MAX_BYTES, size.bytes());
    }

    private boolean adjust(Traffic... sample) {
        return size.adjust(size.bytes(), List.of(sample));
    }
}
