/** {@code balsa transaction ...}: transactional ids and their open transactions. */
@NullMarked
package dev.balsa.cli.transaction;

import org.jspecify.annotations.NullMarked;
