/** The arguments and errors of the test kit's control API, which {@code docs/reference/test-cluster.md} describes. */
@NullMarked
package dev.balsa.testkit.json;

import org.jspecify.annotations.NullMarked;
