package dev.balsa.log.crash;

/** A simulated file or directory. */
sealed interface CrashNode permits CrashFile, CrashDirectory {}
