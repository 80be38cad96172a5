/** The clients of every language on hosts of the chaos harness's network, for a benchmark and for a system test. */
@NullMarked
package dev.balsa.bench.network;

import org.jspecify.annotations.NullMarked;
