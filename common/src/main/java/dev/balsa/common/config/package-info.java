/**
 * Definition and parsing of configuration options. Brokers and clients declare their own keys and decide how to treat
 * unknown ones: a broker rejects them, a client warns.
 */
@NullMarked
package dev.balsa.common.config;

import org.jspecify.annotations.NullMarked;
