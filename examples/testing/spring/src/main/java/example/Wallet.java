package example;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;

/**
 * Credits each payment to an account. Bug: it assumes that a payment arrives once. Spring commits the offset after the
 * listener has returned, so a crash in between delivers the payment again, and the account gets the money twice.
 */
@SpringBootApplication
public class Wallet {
    /** The JSON value of a record in the topic {@code payments}. */
    public record Payment(String id, String account, long cents) {}

    private static final String CREDIT = "insert into credits (payment, account, cents) values (:id, :account, :cents)";

    /** The fix: the payment's id shows whether it has been credited already. */
    private static final String CREDIT_ONCE = """
            insert into credits (payment, account, cents)
            select :id, :account, :cents
            where not exists (select 1 from credits where payment = :id)""";

    private final JdbcClient database;
    private final boolean isFixed;

    Wallet(JdbcClient database, @Value("${FIXED:0}") boolean isFixed) {
        this.database = database;
        this.isFixed = isFixed;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Wallet.class, arguments);
    }

    @KafkaListener(topics = "payments")
    void credit(Payment payment) {
        database.sql(isFixed ? CREDIT_ONCE : CREDIT).paramSource(payment).update();
    }
}
