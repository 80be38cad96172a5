package dev.balsa.kafka.admin;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ControllerRetriesTest {
    @Test
    void repeatsOnlyWhatCannotHaveChangedAnything() {
        assertTrue(ControllerRetries.mayRepeat(ApiKeys.CREATE_TOPICS, Set.of(Errors.NOT_CONTROLLER)));
        assertTrue(ControllerRetries.mayRepeat(ApiKeys.DESCRIBE_ACLS, Set.of(Errors.REQUEST_TIMED_OUT)));
        assertFalse(ControllerRetries.mayRepeat(ApiKeys.CREATE_TOPICS, Set.of(Errors.REQUEST_TIMED_OUT)));
        assertFalse(ControllerRetries.mayRepeat(ApiKeys.CREATE_TOPICS, Set.of(Errors.NOT_CONTROLLER, Errors.NONE)));
    }
}
