package dev.balsa.log.io;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.nio.charset.Charset;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Recognizes Linux's errors. Java exposes only their messages, which libc translates to the process's language. */
enum Errno {
    EINVAL(22, "invalid argument"),
    ENOSPC(28, "no space left on device"),
    EDQUOT(122, "disk quota exceeded");

    private final int number;
    private final String english;

    Errno(int number, String english) {
        this.number = number;
        this.english = english;
    }

    boolean isNamedIn(@Nullable String message) {
        if (message == null) {
            return false;
        }
        return message.toLowerCase(Locale.ROOT).contains(english)
                || ("Linux".equals(System.getProperty("os.name")) && message.contains(translated()));
    }

    /** Links on every call, which happens only after an I/O error. */
    @SuppressWarnings("restricted")
    String translated() {
        Linker linker = Linker.nativeLinker();
        try {
            var text = (MemorySegment) linker.downcallHandle(
                            linker.defaultLookup().findOrThrow("strerror"), FunctionDescriptor.of(ADDRESS, JAVA_INT))
                    .invokeExact(number);
            return text.reinterpret(Integer.MAX_VALUE)
                    .getString(0, Charset.forName(System.getProperty("native.encoding", "UTF-8")));
        } catch (Throwable withoutNativeAccess) {
            return english;
        }
    }
}
