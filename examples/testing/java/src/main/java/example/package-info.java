/** Six small Kafka services with one bug each. The environment variable {@code FIXED=1} turns on their fixes. */
@NullMarked
package example;

import org.jspecify.annotations.NullMarked;
