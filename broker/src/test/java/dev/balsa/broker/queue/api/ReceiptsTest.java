package dev.balsa.broker.queue.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.common.error.ErrorReason;
import org.junit.jupiter.api.Test;

class ReceiptsTest {
    private static final Receipts.Receipt RECEIPT = new Receipts.Receipt(Long.MAX_VALUE, 999, 1L << 40, 7);

    private final Receipts receipts = new Receipts("cluster", "group");
    private final String text = receipts.encode(RECEIPT);

    @Test
    void isUrlSafeAndNeverLooksLikeAnOption() throws FailureException {
        assertTrue(text.matches("A[-_A-Za-z0-9]+"), text);
        assertEquals(RECEIPT, receipts.decode(text));
    }

    @Test
    void rejectsCorruptAndForeignReceipts() {
        for (int i = 0; i < text.length(); i++) {
            assertInvalid(text.substring(0, i));
            assertInvalid(text.substring(0, i) + (text.charAt(i) == 'x' ? 'y' : 'x') + text.substring(i + 1));
        }
        assertInvalid(new Receipts("restored", "group").encode(RECEIPT));
        assertInvalid(new Receipts("cluster", "other").encode(RECEIPT));
    }

    @Test
    void forgedReceiptCannotBypassTheAcquisitionId() {
        assertInvalid(receipts.encode(new Receipts.Receipt(1, 0, 0, QueueAck.BY_HOLDER)));
    }

    private void assertInvalid(String receipt) {
        assertEquals(
                ErrorReason.INVALID_RECEIPT,
                assertThrows(FailureException.class, () -> receipts.decode(receipt))
                        .failure()
                        .reason());
    }
}
