@NullMarked
package dev.balsa.chaos.coverage;

import org.jspecify.annotations.NullMarked;
