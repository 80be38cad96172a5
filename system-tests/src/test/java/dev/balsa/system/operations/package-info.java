/** Tests the commands and procedures of operators on real clusters. */
@NullMarked
package dev.balsa.system.operations;

import org.jspecify.annotations.NullMarked;
