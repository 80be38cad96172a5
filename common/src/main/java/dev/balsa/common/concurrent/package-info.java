/** Threading utilities that start no threads of their own. */
@NullMarked
package dev.balsa.common.concurrent;

import org.jspecify.annotations.NullMarked;
