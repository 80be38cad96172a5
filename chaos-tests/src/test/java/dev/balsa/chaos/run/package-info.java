/** Tests of anomaly monitoring and plan shrinking. */
@NullMarked
package dev.balsa.chaos.run;

import org.jspecify.annotations.NullMarked;
