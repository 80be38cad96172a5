/** Uploads closed segments to the object store, and deletes their local copies. */
@NullMarked
package dev.balsa.broker.tiering;

import org.jspecify.annotations.NullMarked;
