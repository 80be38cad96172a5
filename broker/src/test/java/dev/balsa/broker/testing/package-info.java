/** Fakes and fixtures for testing replicas without real disks, networks or clocks. */
@NullMarked
package dev.balsa.broker.testing;

import org.jspecify.annotations.NullMarked;
