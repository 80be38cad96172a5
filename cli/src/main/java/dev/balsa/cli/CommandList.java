package dev.balsa.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;

/** Lists the top-level commands in the help, grouped by what they are used for. */
final class CommandList implements IHelpSectionRenderer {
    /** @param commands names instead of classes, since other modules add the test tools */
    private record Section(String heading, String commands) {}

    private static final List<Section> SECTIONS = List.of(
            new Section("Test your application under faults", "test test-cluster"),
            new Section(
                    "Connect, and read and write data",
                    "topic produce consume search group queue transaction profile doctor"),
            new Section(
                    "Run a cluster",
                    "up down local server cluster broker controller partition config backup mirror user acl quota"
                            + " certificate log"),
            new Section("Measure and check Balsa itself", "perf verify chaos simulate"));

    @Override
    public String render(Help help) {
        Map<String, Help> remaining = new LinkedHashMap<>(help.subcommands());
        StringBuilder text = new StringBuilder();
        for (Section section : SECTIONS) {
            Map<String, Help> commands = new LinkedHashMap<>();
            for (String name : section.commands().split(" ", -1)) {
                Help command = remaining.remove(name);
                if (command != null) {
                    commands.put(name, command);
                }
            }
            text.append(list(help, section.heading(), commands));
        }
        return text.append(list(help, "Other commands", remaining)).toString();
    }

    private static String list(Help help, String heading, Map<String, Help> commands) {
        return commands.isEmpty() ? "" : help.createHeading("%n%s:%n", heading) + help.commandList(commands);
    }
}
