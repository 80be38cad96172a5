package example;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/** Invoices orders. Bug: it commits their offsets first, so a crash in between skips them. */
final class Billing {
    public static void main(String[] arguments) throws IOException {
        Consumer<String, String> consumer = Clients.consumer("billing");
        consumer.subscribe(List.of("orders"));
        while (true) {
            ConsumerRecords<String, String> orders = consumer.poll(Clients.POLL_TIMEOUT);
            if (orders.isEmpty()) {
                continue;
            }
            if (Clients.FIXED) {
                Clients.process(orders);
                consumer.commitSync();
            } else {
                consumer.commitSync();
                Clients.process(orders);
            }
        }
    }
}
