package dev.balsa.testkit.fault;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Finding;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The rules of one test. One table serves all brokers, so counts are exact and survive their restarts. Thread-safe. */
public final class Rules {
    private static final int MAX_RULES = 1_000;
    private static final int MAX_SEEN = 200;
    private static final int MAX_SHOWN = 5;

    private final Map<Integer, ActiveRule> rules = new LinkedHashMap<>();
    /** By operation, a description of the requests that clients have sent, to explain a rule that never hit. */
    private final Map<Operation, Set<String>> seen = new EnumMap<>(Operation.class);

    private int lastId;

    public synchronized ActiveRule add(Rule rule) {
        if (rules.size() >= MAX_RULES) {
            throw ControlException.conflict("there are " + MAX_RULES + " rules already; reset the cluster");
        }
        var added = new ActiveRule(++lastId, rule);
        rules.put(lastId, added);
        return added;
    }

    public synchronized ActiveRule get(int id) {
        ActiveRule rule = rules.get(id);
        if (rule == null) {
            throw ControlException.notFound(
                    "there is no rule " + id + "; since the last reset there are " + rules.keySet());
        }
        return rule;
    }

    public synchronized List<ActiveRule> all() {
        return List.copyOf(rules.values());
    }

    /**
     * Lets the oldest rule that hits the request decide.
     *
     * @param topics as for {@link Rule#matches}
     * @param decide runs before any other thread can see the hit
     */
    synchronized <T> Optional<T> match(
            InterceptedRequest request,
            int broker,
            List<String> topics,
            boolean isApplied,
            Function<ActiveRule, T> decide) {
        Set<String> descriptions = seen.computeIfAbsent(request.operation(), _ -> new LinkedHashSet<>());
        if (descriptions.size() < MAX_SEEN) {
            descriptions.add(describe(request));
        }
        for (ActiveRule rule : rules.values()) {
            if (rule.rule().isApplied() == isApplied
                    && rule.rule().matches(request, topics)
                    && rule.take(request, broker)) {
                return Optional.of(decide.apply(rule));
            }
        }
        return Optional.empty();
    }

    private static String describe(InterceptedRequest request) {
        return "client_id " + Arguments.quoted(request.clientId())
                + (request.topics().isEmpty()
                        ? ""
                        : ", topic " + Arguments.quoted(request.topics().getFirst()))
                + (request.group().isEmpty() ? "" : ", group " + Arguments.quoted(request.group()))
                + (request.transactionalId().isEmpty()
                        ? ""
                        : ", transactional_id " + Arguments.quoted(request.transactionalId()));
    }

    /** Waits until a rule has hit this often. */
    public void awaitHits(ActiveRule rule, int hits, Duration timeout) {
        Polling.await(timeout, () -> hits(rule) >= hits, () -> {
            int actual = hits(rule);
            return actual == 0 ? neverHit(rule) : rule.rule().description() + " has hit only " + actual + " times";
        });
    }

    public synchronized int hits(ActiveRule rule) {
        return rule.status().hits();
    }

    /** Ends a rule: releases what it holds, and waits for the cluster faults that it has started. */
    public void remove(ActiveRule rule, boolean isDropped) {
        synchronized (this) {
            rule.deactivate();
        }
        rule.release(isDropped);
        rule.awaitFollowUps();
    }

    /** Waits for the cluster faults that rules have started, and returns a finding for each rule that never hit. */
    public List<Finding> audit() {
        all().forEach(ActiveRule::awaitFollowUps);
        return all().stream()
                .filter(rule -> hits(rule) == 0)
                .map(rule -> Finding.of(
                        Finding.Kind.RULE_NEVER_HIT,
                        "",
                        rule.rule().topic(),
                        neverHit(rule),
                        "",
                        "correct the rule's filter, or keep the rule until the application has sent the request (flush it,"
                                + " or wait for the hit)"))
                .toList();
    }

    private synchronized String neverHit(ActiveRule rule) {
        ActiveRule.Status status = rule.status();
        String start = "rule " + status.id() + " (" + status.rule() + ") never hit; ";
        if (status.matched() > 0) {
            return start + status.matched() + " requests matched, and it skips "
                    + rule.rule().skip();
        }
        List<String> requests = rule.rule().operations().stream()
                .flatMap(operation -> seen.getOrDefault(operation, Set.of()).stream())
                .limit(MAX_SHOWN)
                .toList();
        return start
                + (requests.isEmpty()
                        ? "no client has sent such a request"
                        : "this test's requests had " + String.join("; ", requests));
    }

    /** Loses the held requests, and forgets all rules. */
    public void clear() {
        List<ActiveRule> removed;
        synchronized (this) {
            removed = all();
            rules.clear();
            seen.clear();
        }
        removed.forEach(ActiveRule::discard);
    }
}
