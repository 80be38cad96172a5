/** Workloads and checks that several system tests share. */
@NullMarked
package dev.balsa.system.support;

import org.jspecify.annotations.NullMarked;
