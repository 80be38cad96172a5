package dev.balsa.broker.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Captures the result of a callback that must be invoked exactly once. */
public class ResultCaptor<T> implements Consumer<T> {
    private final List<T> results = new ArrayList<>();

    @Override
    public void accept(T result) {
        results.add(result);
        assertEquals(1, results.size(), () -> "completed more than once: " + results);
    }

    public boolean isDone() {
        return !results.isEmpty();
    }

    public T get() {
        assertTrue(isDone(), "not completed");
        return results.getFirst();
    }

    public <S extends T> S get(Class<S> type) {
        assertTrue(type.isInstance(get()), () -> "expected " + type.getSimpleName() + ", got " + get());
        return type.cast(get());
    }
}
