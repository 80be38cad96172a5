/** The broker's process entry point. It must not depend on any command. */
@NullMarked
package dev.balsa.cli.process;

import org.jspecify.annotations.NullMarked;
