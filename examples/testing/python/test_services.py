"""Each test fails because of its service's bug, and passes with FIXED=1."""

import sys

from payments import Payments
from refunds import Refunds
from shop import Shop


def test_retry_is_safe(balsa):
    with balsa.lose_response("produce", topic="orders"):
        Shop(balsa.kafka).place("o-1")
    balsa.check()


def test_payment_survives_failover(balsa):
    with balsa.lose_unreplicated("payments"):
        Payments(balsa.kafka).pay("p-1")
    balsa.check()


def test_crash_skips_no_order(balsa):
    balsa.produce("orders", ["o-1", "o-2", "o-3"])
    with balsa.hold("commit", group="billing", applied=True) as commit:
        billing = balsa.service([sys.executable, "billing.py"]).start()
        billing.crash_at(commit)
    billing.wait_for("o-3")
    balsa.check(processed=billing.processed)


def test_rebalance_repeats_no_order(balsa):
    balsa.produce("orders", ["o-1", "o-2"])
    shipping = balsa.service([sys.executable, "shipping.py"]).start()
    shipping.wait_for("o-2")
    balsa.rebalance("shipping")
    balsa.produce("orders", ["o-3"])
    shipping.wait_for("o-3")
    balsa.check(processed=shipping.processed)


def test_rejected_refund_is_reported(balsa):
    refunds = Refunds(balsa.kafka)
    with balsa.error("produce", "POLICY_VIOLATION", topic="refunds", skip=1):
        accepted = [refund for refund in ["r-1", "r-2", "r-3"] if refunds.refund(refund)]
    balsa.check(sent=accepted)


def test_crash_repeats_no_invoice(balsa):
    balsa.produce("orders", ["o-1", "o-2", "o-3"])
    with balsa.hold("commit", group="invoicing") as commit:
        balsa.service([sys.executable, "invoicing.py"]).start().crash_at(commit)
    balsa.drain("invoicing")
    balsa.check()
