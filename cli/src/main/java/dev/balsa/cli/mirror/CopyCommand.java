package dev.balsa.cli.mirror;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.mirror.GrpcTransport;
import dev.balsa.mirror.MirrorAdmin;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import dev.balsa.mirror.Tally;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command on some topics of the copy, which the usual connection options name. */
abstract class CopyCommand implements Callable<Integer> {
    /** Keeps a repetition such as {1,3} in one piece. */
    static final String COMMA = ",(?![0-9]*})";

    @Mixin
    Terminal terminal = new Terminal();

    @Mixin
    Connection connection = new Connection();

    @Option(
            names = "--topics",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "REGEX",
            description = "Topics whose whole name matches (default: all, except the source's internal ones).")
    private List<Pattern> topics = new ArrayList<>();

    @Option(
            names = "--exclude-topics",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "REGEX",
            description = "Topics to leave out.")
    private List<Pattern> excludedTopics = new ArrayList<>();

    /** Returns the exit code. */
    abstract int run(ThreadScheduler scheduler) throws IOException;

    final Selection topics() {
        return new Selection(topics, excludedTopics);
    }

    Selection groups() {
        return Selection.ALL;
    }

    final <T> T withAdmin(ThreadScheduler scheduler, Function<MirrorAdmin, T> command) throws IOException {
        var settings = new MirrorSettings(
                topics(), groups(), false, false, MirrorSettings.Writes.DEFAULT, MirrorSettings.Tuning.DEFAULT);
        try (var transport = new GrpcTransport(connection.connect(terminal))) {
            return command.apply(new MirrorAdmin(scheduler, transport, settings));
        }
    }

    static String lag(long offsets) {
        return offsets < 0 ? "-" : Long.toString(offsets);
    }

    /** Describes a tally, with the command's words for the items that pass and for those that fail. */
    static String line(Tally tally, String passed, String failed) {
        String counts = "%d %s, %d %s, %d not checked"
                .formatted(tally.equal(), passed, tally.different(), failed, tally.notChecked());
        boolean isEmpty = tally.equal() + tally.different() + tally.notChecked() == 0;
        return tally.subject().label() + ": "
                + (tally.listed() ? counts : isEmpty ? "not checked" : counts + ", and others not listed");
    }

    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    @Override
    public final Integer call() throws IOException {
        try (var scheduler = new ThreadScheduler()) {
            return run(scheduler);
        } catch (MirrorException e) {
            throw switch (e.kind()) {
                case UNAVAILABLE ->
                    new CommandFailure(ExitCode.UNAVAILABLE, e.getMessage(), "again once both clusters are available");
                case AUTHENTICATION ->
                    new CommandFailure(ExitCode.FAILED, e.getMessage(), "again with the correct credentials");
                case REJECTED ->
                    new CommandFailure(ExitCode.FAILED, e.getMessage(), "again after correcting this cause");
            };
        }
    }
}
