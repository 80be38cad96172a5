/**
 * Defines the broker options and parses them strictly from files, the environment and the command line. Does not depend
 * on the components that use them.
 */
@NullMarked
package dev.balsa.broker.config;

import org.jspecify.annotations.NullMarked;
