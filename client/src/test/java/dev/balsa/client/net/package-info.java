/** Tests of client networking. */
@NullMarked
package dev.balsa.client.net;

import org.jspecify.annotations.NullMarked;
