@NullMarked
package dev.balsa.broker.cluster.replica;

import org.jspecify.annotations.NullMarked;
