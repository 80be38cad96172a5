/** Tests the Java client against real brokers. */
@NullMarked
package dev.balsa.system.client;

import org.jspecify.annotations.NullMarked;
