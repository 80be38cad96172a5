/** Tests of disk fault injection. */
@NullMarked
package dev.balsa.chaos.disk;

import org.jspecify.annotations.NullMarked;
