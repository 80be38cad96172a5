/** Records what the brokers told their clients, and compares it with the logs to find an application's bugs. */
@NullMarked
package dev.balsa.testkit.verdict;

import org.jspecify.annotations.NullMarked;
