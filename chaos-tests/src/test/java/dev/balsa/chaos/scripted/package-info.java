/** Scenarios that drive a simulated cluster step by step; see {@link dev.balsa.chaos.simulated.ScriptedCluster}. */
@NullMarked
package dev.balsa.chaos.scripted;

import org.jspecify.annotations.NullMarked;
