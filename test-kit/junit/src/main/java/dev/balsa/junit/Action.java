package dev.balsa.junit;

/**
 * What the application does while a fault is in effect.
 *
 * @param <E> the checked exception that it throws, if any
 */
@FunctionalInterface
public interface Action<E extends Exception> {
    /** Returns once the application has sent its requests. */
    void run() throws E;
}
