package example;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/** Invoices orders. Bug: it commits their offsets first, so a crash in between skips them. */
final class Billing extends Worker {
    /** Stands for a database, which survives a crash. */
    private final List<String> invoiced = new CopyOnWriteArrayList<>();

    Billing(String bootstrap) {
        super(bootstrap, "billing");
    }

    @Override
    void consume(Consumer<String, String> consumer) {
        consumer.subscribe(List.of("orders"));
        while (true) {
            ConsumerRecords<String, String> orders = consumer.poll(POLL_TIMEOUT);
            if (orders.isEmpty()) {
                continue;
            }
            if (Clients.FIXED) {
                invoice(orders);
                consumer.commitSync();
            } else {
                consumer.commitSync();
                invoice(orders);
            }
        }
    }

    private void invoice(ConsumerRecords<String, String> orders) {
        orders.forEach(order -> invoiced.add(order.value()));
    }

    List<String> invoiced() {
        return invoiced;
    }
}
