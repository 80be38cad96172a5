/** Tests of network fault injection. */
@NullMarked
package dev.balsa.chaos.net;

import org.jspecify.annotations.NullMarked;
