package dev.balsa.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The headers of a record, in insertion order (KIP-82). Keys need not be unique. Not thread-safe.
 *
 * <p>The headers of a record become read-only when it is sent, since a later change would not reach the broker.
 */
public final class Headers implements Iterable<Header> {
    /** Allocated on first use, because most records have no headers. */
    private List<Header> headers = List.of();

    private boolean readOnly;

    public Headers() {}

    /** Copies the given headers; null means none. */
    public Headers(@Nullable Iterable<Header> headers) {
        if (headers != null) {
            headers.forEach(this::add);
        }
    }

    /** Copies the given headers; null means none. */
    public Headers(Header @Nullable [] headers) {
        this(headers == null ? null : Arrays.asList(headers));
    }

    /** @throws IllegalStateException if the headers are read-only */
    public Headers add(Header header) {
        Objects.requireNonNull(header, "a header must not be null");
        writable().add(header);
        return this;
    }

    /** @throws IllegalStateException if the headers are read-only */
    public Headers add(String key, byte @Nullable [] value) {
        return add(new Header(key, value));
    }

    /**
     * Removes all headers with this key.
     *
     * @throws IllegalStateException if the headers are read-only
     */
    public Headers remove(String key) {
        requireKey(key);
        writable().removeIf(header -> header.key().equals(key));
        return this;
    }

    /** Returns the last header with this key, or null. */
    public @Nullable Header lastHeader(String key) {
        Header last = null;
        for (Header header : headers(key)) {
            last = header;
        }
        return last;
    }

    /** Returns a snapshot of the headers with this key. */
    public Iterable<Header> headers(String key) {
        requireKey(key);
        return headers.stream().filter(header -> header.key().equals(key)).toList();
    }

    /** Returns a new array of all headers, in the order in which they were added. */
    public Header[] toArray() {
        return headers.toArray(new Header[0]);
    }

    /** Returns an immutable snapshot. */
    public List<Header> toList() {
        return List.copyOf(headers);
    }

    /** Makes later modifications throw {@link IllegalStateException}. */
    public void setReadOnly() {
        readOnly = true;
    }

    /** The iterator supports removal unless the headers are read-only. */
    @Override
    public Iterator<Header> iterator() {
        return readOnly ? Collections.unmodifiableList(headers).iterator() : headers.iterator();
    }

    private List<Header> writable() {
        if (readOnly) {
            throw new IllegalStateException("the headers are read-only, because their record has been sent");
        }
        if (headers.isEmpty()) {
            headers = new ArrayList<>();
        }
        return headers;
    }

    private static void requireKey(@Nullable String key) {
        if (key == null) {
            throw new IllegalArgumentException("a header key must not be null");
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Headers those && headers.equals(those.headers);
    }

    @Override
    public int hashCode() {
        return headers.hashCode();
    }

    @Override
    public String toString() {
        return headers.toString();
    }
}
