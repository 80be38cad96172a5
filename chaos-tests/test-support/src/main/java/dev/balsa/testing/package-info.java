/** Small tools for the tests of several modules. */
@NullMarked
package dev.balsa.testing;

import org.jspecify.annotations.NullMarked;
