/** A Spring Boot service with a common bug, and its fix. */
@NullMarked
package example;

import org.jspecify.annotations.NullMarked;
