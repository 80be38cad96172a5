/** Tests of lab clusters. */
@NullMarked
package dev.balsa.chaos.lab;

import org.jspecify.annotations.NullMarked;
