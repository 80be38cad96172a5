package dev.balsa.chaos.history;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** An operation's name in the history format, and the types of its request and response. */
record Signature(String function, Class<? extends Request> request, Class<? extends Response> response) {
    private static final List<Signature> ALL = List.of(
            new Signature("send", Request.Send.class, Response.Sent.class),
            new Signature("poll", Request.Poll.class, Response.Polled.class),
            new Signature("commit", Request.Commit.class, Response.Done.class),
            new Signature("committed", Request.Committed.class, Response.Offsets.class),
            new Signature("owners", Request.Owners.class, Response.Owned.class),
            new Signature("end", Request.End.class, Response.EndOffset.class),
            new Signature("write", Request.Write.class, Response.Done.class),
            new Signature("read", Request.Read.class, Response.Value.class),
            new Signature("admin", Request.Admin.class, Response.Done.class),
            new Signature("stable", Request.Stable.class, Response.EndOffset.class),
            new Signature("watermark", Request.Watermark.class, Response.EndOffset.class),
            new Signature("init", Request.InitTransactions.class, Response.Done.class),
            new Signature("send-offsets", Request.SendOffsets.class, Response.Done.class),
            new Signature("end-txn", Request.EndTransaction.class, Response.Done.class));

    static final Map<String, Signature> BY_FUNCTION =
            ALL.stream().collect(Collectors.toUnmodifiableMap(Signature::function, signature -> signature));
    static final Map<Class<?>, String> FUNCTIONS =
            ALL.stream().collect(Collectors.toUnmodifiableMap(Signature::request, Signature::function));
}
