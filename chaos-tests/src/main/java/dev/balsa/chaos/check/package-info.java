/**
 * History checkers, one class per anomaly. They read the history twice and use memory proportional to the records sent,
 * however often those are read. They must not depend on the harness that wrote the history.
 */
@NullMarked
package dev.balsa.chaos.check;

import org.jspecify.annotations.NullMarked;
