package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import java.util.Set;

/** An option for the {@link OptionCatalog}, with where it can be set and the rules that apply to its changes. */
public record DeclaredOption(ConfigKey<?> key, Set<Trait> traits) {
    public enum Trait {
        /** A broker option in the configuration file. It must have a default. */
        FILE,
        /** A broker option that can be changed at run time, for one broker or for all (KIP-226). */
        DYNAMIC,
        /**
         * A dynamic option that can delete backups or prevent them. It needs the right to delete a backup, has one
         * value for all brokers, and is never restored.
         */
        GUARDS_BACKUPS,
        /** An option of a group. */
        GROUP,
        /**
         * An {@code int} option of a group whose default is the broker option {@code group.NAME}, in the file or at run
         * time. If the brokers' files disagree, the largest value applies.
         */
        BROKER_DEFAULT,
        /** A group option that can make records fail. The controller stores who has set it, for authorization. */
        FAILS_RECORDS
    }

    public static DeclaredOption of(ConfigKey<?> key, Trait... traits) {
        return new DeclaredOption(key, Set.of(traits));
    }
}
