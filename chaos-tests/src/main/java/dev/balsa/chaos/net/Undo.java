package dev.balsa.chaos.net;

import java.io.IOException;

/** Reverts a network fault. Called once. */
@FunctionalInterface
public interface Undo {
    void undo() throws IOException;
}
