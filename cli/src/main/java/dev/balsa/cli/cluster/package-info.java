/** {@code balsa cluster ...}: status, health, feature upgrades and recovery. */
@NullMarked
package dev.balsa.cli.cluster;

import org.jspecify.annotations.NullMarked;
