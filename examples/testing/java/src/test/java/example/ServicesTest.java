package example;

import static dev.balsa.junit.Expectations.expectations;
import static dev.balsa.junit.Requests.commit;
import static dev.balsa.junit.Requests.produce;

import dev.balsa.junit.Balsa;
import dev.balsa.junit.BalsaTest;
import dev.balsa.junit.Rule;
import dev.balsa.junit.Service;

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
        Rule commit = balsa.hold(commit().group("billing").applied(true));
        Service billing = balsa.service(Billing.class).start();
        billing.crashAt(commit);
        balsa.check(expectations().processed(billing::processed));
    }

    @BalsaTest
    void rebalanceShipsNoOrderTwice(Balsa balsa) {
        balsa.produce("orders", "o-1");
        Service shipping = balsa.service(Shipping.class).start();
        shipping.awaitProcessed("o-1");
        balsa.rebalance("shipping");
        balsa.produce("orders", "o-2");
        shipping.awaitProcessed("o-2");
        balsa.check(expectations().processed(shipping::processed));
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
        Rule commit = balsa.hold(commit().group("receipts"));
        balsa.service(Receipts.class).start().crashAt(commit);
        balsa.drain("receipts");
        balsa.check();
    }
}
