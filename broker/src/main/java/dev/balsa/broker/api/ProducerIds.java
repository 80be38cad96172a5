package dev.balsa.broker.api;

import dev.balsa.broker.error.Failure;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Allocates producer ids that are unique over the lifetime of the cluster. Thread-safe and non-blocking. */
public interface ProducerIds {
    /** Calls exactly one of the callbacks, on any thread and possibly before returning. */
    void next(LongConsumer onId, Consumer<Failure> onFailure);
}
