/** {@code balsa group ...}: consumer groups, their lag and their committed offsets. */
@NullMarked
package dev.balsa.cli.group;

import org.jspecify.annotations.NullMarked;
