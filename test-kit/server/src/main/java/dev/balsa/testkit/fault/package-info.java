/** The faults of the test kit: rules that match requests, and faults of brokers and groups by intent. */
@NullMarked
package dev.balsa.testkit.fault;

import org.jspecify.annotations.NullMarked;
