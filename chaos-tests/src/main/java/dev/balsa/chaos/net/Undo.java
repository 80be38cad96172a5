package dev.balsa.chaos.net;

import java.io.IOException;
import java.util.List;

/** Heals a fault. Called once. */
@FunctionalInterface
public interface Undo {
    void undo() throws IOException;

    /** Returns an action that runs these in order. */
    static Undo all(List<Undo> actions) {
        return () -> {
            for (Undo action : actions) {
                action.undo();
            }
        };
    }
}
