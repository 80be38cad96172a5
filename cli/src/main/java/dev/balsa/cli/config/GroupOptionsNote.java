package dev.balsa.cli.config;

import dev.balsa.cli.Terminal;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.admin.OptionDescription;
import java.util.List;

/** A group's options outlive it, so a later group of the same name would get them unexpectedly. */
public final class GroupOptionsNote {
    private GroupOptionsNote() {}

    /** Says how to remove the options of a deleted group, if it has any. */
    public static void print(BalsaAdmin admin, String group, Terminal terminal) {
        String target = "--group " + (group.matches("\\w[\\w.-]*") ? group : "'" + group.replace("'", "'\\''") + "'");
        List<String> names;
        try {
            names = admin.configs().describe(ConfigAdmin.Scope.GROUP, group).stream()
                    .filter(option -> option.source().equals("GROUP"))
                    .map(OptionDescription::name)
                    .toList();
        } catch (BalsaException e) {
            // The deletion has succeeded, and needs another right than this request.
            terminal.progress("note: any options of the group remain, but could not be listed: " + e.getMessage());
            return;
        }
        if (!names.isEmpty()) {
            terminal.progress(
                    "note: the group's options remain, and apply to a new group of this name; to remove them:");
            terminal.progress("  balsa config alter " + target + " --reset " + String.join(" --reset ", names));
        }
    }
}
