/** The scenarios that need only one class each. */
@NullMarked
package dev.balsa.bench.scenario;

import org.jspecify.annotations.NullMarked;
