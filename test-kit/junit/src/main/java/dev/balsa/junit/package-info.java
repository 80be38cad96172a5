/**
 * Tests an application against a Balsa test cluster with faults. Start with {@link dev.balsa.junit.BalsaTest} and
 * {@link dev.balsa.junit.Balsa}.
 */
@NullMarked
package dev.balsa.junit;

import org.jspecify.annotations.NullMarked;
