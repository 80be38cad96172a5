/** Commands that drain and decommission brokers, change the controllers, and move replicas. */
@NullMarked
package dev.balsa.cli.membership;

import org.jspecify.annotations.NullMarked;
