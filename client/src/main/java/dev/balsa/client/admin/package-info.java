/** The admin client, {@link dev.balsa.client.admin.BalsaAdmin}, and its result types. */
@NullMarked
package dev.balsa.client.admin;

import org.jspecify.annotations.NullMarked;
