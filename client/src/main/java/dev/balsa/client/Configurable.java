package dev.balsa.client;

import java.util.Map;

/** A plugin that a client instantiates from an option and then configures. */
public interface Configurable {
    /**
     * Called once, before any other method.
     *
     * @param configs all options of the client as given, including those that the client does not know
     */
    default void configure(Map<String, ?> configs) {}
}
