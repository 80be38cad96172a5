package dev.balsa.cli.transaction;

import com.google.gson.JsonObject;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.TransactionDescription;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;

/** Formats a transaction for tables and JSON. */
final class TransactionView {
    private TransactionView() {}

    static String state(TransactionDescription transaction) {
        return transaction.state().name().toLowerCase(Locale.ROOT);
    }

    /** Returns the start time, or a dash if no transaction is open. */
    static String started(TransactionDescription transaction) {
        return transaction.startedAtMs().isPresent()
                ? Instant.ofEpochMilli(transaction.startedAtMs().getAsLong()).toString()
                : "-";
    }

    /** Omits the partitions, which a listing lacks. */
    static JsonObject summary(TransactionDescription transaction) {
        JsonObject document = Json.object(transaction);
        document.addProperty("state", state(transaction));
        document.remove("partitions");
        document.remove("awaiting_markers");
        return document;
    }

    static JsonObject document(TransactionDescription transaction) {
        return Json.object(
                summary(transaction),
                Map.of(
                        "partitions",
                        transaction.partitions().stream().map(Json::fields).toList()),
                Map.of(
                        "awaiting_markers",
                        transaction.awaitingMarkers().stream().map(Json::fields).toList()));
    }
}
