/** Access to the object store, and the layout of its keys. */
@NullMarked
package dev.balsa.broker.objectstore;

import org.jspecify.annotations.NullMarked;
