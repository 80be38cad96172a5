package dev.balsa.cli.transaction;

import dev.balsa.client.admin.TransactionDescription;
import java.time.Instant;
import java.util.LinkedHashMap;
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

    static Map<String, Object> document(TransactionDescription transaction) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("transactional_id", transaction.transactionalId());
        document.put("state", state(transaction));
        document.put("producer_id", transaction.producerId());
        document.put("producer_epoch", transaction.producerEpoch());
        document.put("timeout_ms", transaction.timeoutMs());
        transaction.startedAtMs().ifPresent(timeMs -> document.put("started_at_ms", timeMs));
        document.put("updated_at_ms", transaction.updatedAtMs());
        document.put("coordinator", transaction.coordinator());
        return document;
    }
}
