/** The commands {@code balsa user}, {@code balsa acl} and {@code balsa quota}. */
@NullMarked
package dev.balsa.cli.access;

import org.jspecify.annotations.NullMarked;
