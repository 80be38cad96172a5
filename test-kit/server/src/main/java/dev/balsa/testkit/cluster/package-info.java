/** The brokers of a test cluster: their files, ports and processes, and the test kit's own client for them. */
@NullMarked
package dev.balsa.testkit.cluster;

import org.jspecify.annotations.NullMarked;
