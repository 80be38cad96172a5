package dev.balsa.chaos.history;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a field of the history format as optional. Every other record component is required. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
@interface IfAbsent {
    /**
     * The default value as lenient JSON. A default of {@code -1} or {@code null} means "unknown" and is never written.
     */
    String value();
}
