/** What all scenarios share: options, rounds, work directories, waiting, resource use and the report. */
@NullMarked
package dev.balsa.bench.runner;

import org.jspecify.annotations.NullMarked;
