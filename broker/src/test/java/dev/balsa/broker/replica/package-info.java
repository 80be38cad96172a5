@NullMarked
package dev.balsa.broker.replica;

import org.jspecify.annotations.NullMarked;
