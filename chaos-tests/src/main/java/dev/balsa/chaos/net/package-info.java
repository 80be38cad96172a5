/**
 * The network of a cluster under test: a bridge, a namespace and address per broker, packet drop rules, and links that
 * delay, duplicate and reorder frames. Independent of the processes that use it.
 */
@NullMarked
package dev.balsa.chaos.net;

import org.jspecify.annotations.NullMarked;
