/** Definition, parsing and validation of client options. Each client declares its own option table. */
@NullMarked
package dev.balsa.client.config;

import org.jspecify.annotations.NullMarked;
