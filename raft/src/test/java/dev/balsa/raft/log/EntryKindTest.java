package dev.balsa.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class EntryKindTest {
    @Test
    void priorityFollowsFromTheCode() {
        for (int code = 1; code <= 127; code++) {
            EntryKind kind = EntryKind.ofCode(code);
            assertEquals(code, kind.code());
            assertEquals(code >= 64, kind.isProgress());
            assertEquals(code == 1 || code >= 64, kind.isClientLoad());
        }
    }

    @Test
    void applicationsCannotUseOtherCodes() {
        assertEquals(
                "[DATA, NOOP, CONFIGURATION, CONTROL_4, CONTROL_63, PROGRESS_64]",
                List.of(
                                EntryKind.DATA,
                                EntryKind.NOOP,
                                EntryKind.CONFIGURATION,
                                EntryKind.control(4),
                                EntryKind.control(63),
                                EntryKind.progress(64))
                        .toString());
        assertThrows(IllegalArgumentException.class, () -> EntryKind.control(3));
        assertThrows(IllegalArgumentException.class, () -> EntryKind.control(64));
        assertThrows(IllegalArgumentException.class, () -> EntryKind.progress(63));
    }
}
