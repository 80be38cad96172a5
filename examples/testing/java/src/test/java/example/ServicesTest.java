package example;

import static dev.balsa.junit.Expectations.expectations;
import static dev.balsa.junit.Requests.commit;
import static dev.balsa.junit.Requests.produce;

import dev.balsa.junit.Balsa;
import dev.balsa.junit.BalsaTest;
import dev.balsa.junit.Rule;

/** Each test fails with its service's bug, and passes with {@code FIXED=1}. */
class ServicesTest {
    @BalsaTest
    void retryWritesAnOrderOnce(Balsa balsa) throws Exception {
        try (var shop = new Shop(balsa.kafka())) {
            balsa.loseResponse(produce().topic("orders")).during(() -> shop.place("o-1"));
        }
        balsa.check();
    }

    @BalsaTest
    void acknowledgedPaymentSurvivesItsLeader(Balsa balsa) throws Exception {
        try (var payments = new Payments(balsa.kafka())) {
            balsa.loseUnreplicated("payments", () -> payments.pay("p-1"));
        }
        balsa.check();
    }

    @BalsaTest
    void crashAfterACommitSkipsNoOrder(Balsa balsa) {
        balsa.produce("orders", "o-1", "o-2", "o-3");
        try (var billing = new Billing(balsa.kafka());
                Rule commit = balsa.hold(commit().group("billing").applied(true))) {
            billing.start();
            commit.await();
            billing.crash();
            balsa.check(expectations().processed(billing.invoiced()));
        }
    }

    @BalsaTest
    void rebalanceShipsNoOrderTwice(Balsa balsa) throws Exception {
        balsa.produce("orders", "o-1");
        try (var shipping = new Shipping(balsa.kafka())) {
            shipping.start();
            shipping.awaitShipped("o-1");
            balsa.rebalance("shipping");
            balsa.produce("orders", "o-2");
            balsa.check(expectations().processed(shipping.awaitShipped("o-2")));
        }
    }

    @BalsaTest
    void confirmedSignupIsWritten(Balsa balsa) throws Exception {
        try (var signups = new Signups(balsa.kafka())) {
            balsa.error(produce().topic("signups"), "MESSAGE_TOO_LARGE").during(() -> signups.register("ada"));
            signups.register("bob");
            balsa.check(expectations().sent(signups.confirmed()));
        }
    }

    @BalsaTest
    void crashBeforeACommitRepeatsNoReceipt(Balsa balsa) {
        balsa.produce("orders", "o-1", "o-2", "o-3");
        try (var receipts = new Receipts(balsa.kafka()); Rule commit = balsa.hold(commit().group("receipts"))) {
            receipts.start();
            commit.await();
            receipts.crash();
            receipts.start();
            balsa.drain("receipts");
            balsa.check();
        }
    }
}
