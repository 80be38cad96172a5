/** Tests of broker memory bounds, using real processes with the distribution's heap size and hostile clients. */
@NullMarked
package dev.balsa.system.memory;

import org.jspecify.annotations.NullMarked;
