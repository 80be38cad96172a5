package dev.balsa.kafka.security;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Principal;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The broker's side of one run of a SASL mechanism. */
interface SaslExchange {
    /** @param login null if the client must send another token */
    record Step(byte[] challenge, @Nullable Principal login) {}

    /** Processes the client's next token. A {@link FailureException} ends the exchange. Never blocks. */
    CompletableFuture<Step> evaluate(byte[] token) throws FailureException;
}
