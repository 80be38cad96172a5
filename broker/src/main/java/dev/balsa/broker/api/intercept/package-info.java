/**
 * The one place where the test kit sees and disturbs client requests, whichever listener received them. See {@code
 * docs/decisions/test-kit.md}.
 */
@NullMarked
package dev.balsa.broker.api.intercept;

import org.jspecify.annotations.NullMarked;
