package dev.balsa.raft.golden;

import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.message.RaftMessage;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the format of {@link TraceText#message}, for scenarios that inject hand-written messages. */
final class TraceMessageParser {
    private static final Pattern CHUNK = Pattern.compile("snapshot=(\\d+)@(\\d+) \\((.*)\\) at (\\d+) \"(.*)\"( end)?");

    private final Map<String, String> fields = new HashMap<>();
    private final String kind;
    private final String entries;
    private final String text;

    private TraceMessageParser(String text) {
        this.text = text;
        int bracket = text.indexOf('[');
        this.entries = bracket < 0 ? "[]" : text.substring(bracket);
        String[] words =
                (bracket < 0 ? text : text.substring(0, bracket)).strip().split("\\s+", -1);
        this.kind = words[0];
        for (int i = 1; i < words.length; i++) {
            String[] pair = words[i].split("=", 2);
            if (pair.length == 2) {
                fields.put(pair[0], pair[1]);
            }
        }
    }

    static RaftMessage parse(String text) {
        return new TraceMessageParser(text).message();
    }

    private RaftMessage message() {
        int term = (int) number("term");
        return switch (kind) {
            case "PreVoteRequest" -> {
                EntryId last = position("last");
                yield new RaftMessage.PreVoteRequest(term, (int) number("proposed"), last.index(), last.term());
            }
            case "PreVoteResponse" -> new RaftMessage.PreVoteResponse(term, (int) number("proposed"), flag("granted"));
            case "RequestVote" -> {
                EntryId last = position("last");
                yield new RaftMessage.RequestVote(term, last.index(), last.term(), flag("transfer"));
            }
            case "VoteResponse" -> new RaftMessage.VoteResponse(term, flag("granted"));
            case "AppendEntries" -> {
                EntryId prev = position("prev");
                yield new RaftMessage.AppendEntries(
                        term,
                        number("session"),
                        prev.index(),
                        prev.term(),
                        number("commit"),
                        TraceText.parseEntries(entries));
            }
            case "AppendAccepted" -> new RaftMessage.AppendAccepted(term, number("session"), number("durable"));
            case "AppendRejected" -> {
                EntryId conflict = position("conflict");
                yield new RaftMessage.AppendRejected(
                        term, number("session"), number("prev"), conflict.term(), conflict.index(), number("last"));
            }
            case "Heartbeat" -> heartbeat(term);
            case "HeartbeatResponse" -> heartbeatResponse(term);
            case "JoinSession" -> new RaftMessage.JoinSession(heartbeat(term), number("endpoint"));
            case "JoinSessionResponse" ->
                new RaftMessage.JoinSessionResponse(heartbeatResponse(term), number("session"));
            case "Wake" -> new RaftMessage.Wake(term, number("round"), number("id"));
            case "InstallSnapshot" -> new RaftMessage.InstallSnapshot(term, number("session"), chunk());
            case "SnapshotProgress" -> new RaftMessage.SnapshotProgress(term, number("session"), number("position"));
            case "LeaderHint" -> new RaftMessage.LeaderHint(term, TraceText.replica((int) number("leader")));
            case "TimeoutNow" -> new RaftMessage.TimeoutNow(term);
            case "ObserverHello" -> {
                EntryId last = position("last");
                yield new RaftMessage.ObserverHello(term, last.index(), last.term());
            }
            default -> throw new IllegalArgumentException("no such message: " + kind);
        };
    }

    private RaftMessage.Heartbeat heartbeat(int term) {
        return new RaftMessage.Heartbeat(term, number("round"), number("commit"));
    }

    private RaftMessage.HeartbeatResponse heartbeatResponse(int term) {
        return new RaftMessage.HeartbeatResponse(
                term,
                number("round"),
                number("durable"),
                TraceText.parseDisk(fields.getOrDefault("disk", "AVAILABLE")));
    }

    private SnapshotChunk chunk() {
        Matcher matcher = CHUNK.matcher(text);
        if (!matcher.find()) {
            throw new IllegalArgumentException("no chunk in " + text);
        }
        EntryId id = new EntryId(Long.parseLong(matcher.group(1)), Integer.parseInt(matcher.group(2)));
        SnapshotMetadata snapshot =
                new SnapshotMetadata(id, 0, TraceText.parseConfiguration(matcher.group(3)), new byte[0]);
        return new SnapshotChunk(
                snapshot,
                Long.parseLong(matcher.group(4)),
                matcher.group(5).getBytes(StandardCharsets.UTF_8),
                matcher.group(6) != null);
    }

    private long number(String name) {
        return Long.parseLong(fields.getOrDefault(name, "0"));
    }

    private boolean flag(String name) {
        return Boolean.parseBoolean(fields.get(name));
    }

    private EntryId position(String name) {
        String[] parts = fields.getOrDefault(name, "0@0").split("@", -1);
        return new EntryId(Long.parseLong(parts[0]), Integer.parseInt(parts[1]));
    }
}
