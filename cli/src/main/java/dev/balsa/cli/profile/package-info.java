/** The commands that manage named profiles. */
@NullMarked
package dev.balsa.cli.profile;

import org.jspecify.annotations.NullMarked;
