import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;

/** Declares two topics, and copies each order to an invoice in a transaction. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
public class Orders {
    private final Set<String> delivered = ConcurrentHashMap.newKeySet();
    private final KafkaTemplate<String, String> template;

    Orders(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    public static void main(String[] arguments) {
        // Like a second start of the application, this compares the declarations with what the first has stored.
        SpringApplication.run(Orders.class, arguments).getBean(KafkaAdmin.class).initialize();
        IO.println("started");
    }

    @Bean
    static NewTopic ordersTopic() {
        return TopicBuilder.name("orders")
                .partitions(2)
                .config("retention.ms", "86400000")
                .config("flush.ms", "1000")
                .config("min.insync.replicas", "1")
                .build();
    }

    @Bean
    static NewTopic invoicesTopic() {
        return TopicBuilder.name("invoices")
                .partitions(4)
                .compact()
                .config("compression.type", "zstd")
                // Compaction would hide duplicates from the test.
                .config("min.compaction.lag.ms", "3600000")
                .build();
    }

    /** The first delivery of a "fail" order rolls back, and that of a "pause" order waits for a line of input. */
    @KafkaListener(topics = "orders")
    void invoice(String order) {
        template.send("invoices", order, order).join();
        if (!delivered.add(order)) {
            return;
        }
        if (order.startsWith("fail")) {
            throw new IllegalStateException("The test asked for a rollback");
        }
        if (order.startsWith("pause")) {
            IO.println(order);
            IO.readln();
        }
    }
}
