package dev.balsa.chaos.coverage;

import java.util.Locale;

/** Something that a {@link Coverage} counts. */
public sealed interface Counter
        permits Coverage.Event, Invariant, Allowance, Reached, MigrationEvent, MigrationInvariant {
    String name();

    /** Returns the name in reports. */
    default String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
