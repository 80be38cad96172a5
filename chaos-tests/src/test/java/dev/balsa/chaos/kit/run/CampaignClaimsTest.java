package dev.balsa.chaos.kit.run;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.balsa.chaos.kit.json.ControlException;
import org.junit.jupiter.api.Test;

class CampaignClaimsTest {
    @Test
    void processedRecordsOfAQueueAreNotIgnored() {
        var claims = new JsonObject();
        claims.add("processed", new JsonArray());
        assertThrows(ControlException.class, () -> Campaign.dropProcessed(claims, true));
        Campaign.dropProcessed(claims, false);
        assertTrue(claims.isEmpty());
    }
}
