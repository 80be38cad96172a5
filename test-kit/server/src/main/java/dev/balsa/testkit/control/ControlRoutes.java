package dev.balsa.testkit.control;

import com.google.gson.JsonElement;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.fault.ActiveRule;
import dev.balsa.testkit.fault.Rule;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Expectations;
import dev.balsa.testkit.verdict.Finding;
import dev.balsa.testkit.verdict.TimelinePage;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps the paths of the control API to operations. {@code docs/reference/test-cluster.md} is its contract. */
final class ControlRoutes {
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);
    private static final Pattern RULE_PATH = Pattern.compile("/rules/(\\d{1,9})(.*)");

    /** A response that is a web page instead of JSON. */
    record Html(String page) {}

    private final TestKit kit;
    private final Map<String, Function<Arguments, Object>> routes = new LinkedHashMap<>();
    private final Map<String, BiFunction<ActiveRule, Arguments, Object>> ruleRoutes = new LinkedHashMap<>();

    ControlRoutes(TestKit kit, Runnable shutdown) {
        this.kit = kit;
        routes.put("GET /cluster", withoutFields(kit::describe));
        routes.put(
                "GET /broker",
                fields -> Map.of(
                        "broker",
                        kit.intents()
                                .target(fields.only("topic", "partition", "group", "transactional_id", "timeout_ms"))));
        routes.put("POST /reset", action(kit::reset));
        routes.put("POST /heal", action(kit::heal));
        routes.put("POST /shutdown", action(shutdown));
        routes.put("POST /topics", this::createTopic);
        routes.put("POST /records", this::write);
        routes.put(
                "GET /records",
                fields -> Map.of("records", kit.read(fields.only("topic").text("topic"))));
        routes.put("POST /drain", this::drain);
        routes.put("POST /faults", kit.intents()::inject);
        routes.put("POST /rules", fields -> kit.rules().add(Rule.parse(fields)).status());
        routes.put("GET /rules", withoutFields(this::listRules));
        routes.put(
                "GET /verdict", withoutFields(() -> kit.check(Expectations.NONE).verdict()));
        routes.put("POST /verdict", fields -> kit.check(Expectations.of(fields)).verdict());
        routes.put("GET /timeline", withoutFields(() -> new Html(TimelinePage.render(kit.check(Expectations.NONE)))));
        routes.put("POST /timeline", fields -> new Html(TimelinePage.render(kit.check(Expectations.of(fields)))));
        onRule("GET /rules/ID", (_, fields) -> fields.only());
        onRule(
                "DELETE /rules/ID",
                (rule, fields) -> kit.rules().remove(rule, fields.only("drop").flag("drop", false)));
        onRule(
                "POST /rules/ID/release",
                (rule, fields) -> rule.release(fields.only("drop").flag("drop", false)));
        onRule(
                "POST /rules/ID/wait",
                (rule, fields) -> kit.rules()
                        .awaitHits(
                                rule,
                                fields.only("hits", "timeout_ms").number("hits", 1, Integer.MAX_VALUE, 1),
                                fields.timeout(WAIT_TIMEOUT)));
    }

    /** Returns the response, to be encoded as JSON unless it is {@link Html}. */
    Object serve(String method, String path, Arguments fields) {
        Function<Arguments, Object> route = routes.get(method + " " + path);
        if (route != null) {
            return route.apply(fields);
        }
        Matcher rule = RULE_PATH.matcher(path);
        var ruleRoute = rule.matches() ? ruleRoutes.get(method + " /rules/ID" + rule.group(2)) : null;
        if (ruleRoute == null) {
            throw ControlException.notFound("there is no " + Arguments.quoted(method + " " + path) + "; use one of "
                    + Stream.concat(routes.keySet().stream(), ruleRoutes.keySet().stream())
                            .collect(Collectors.joining(", ")));
        }
        return ruleRoute.apply(kit.rules().get(Integer.parseInt(rule.group(1))), fields);
    }

    private void onRule(String route, BiConsumer<ActiveRule, Arguments> operation) {
        ruleRoutes.put(route, (rule, fields) -> {
            operation.accept(rule, fields);
            return rule.status();
        });
    }

    private static Function<Arguments, Object> withoutFields(Supplier<Object> operation) {
        return fields -> {
            fields.only();
            return operation.get();
        };
    }

    private static Function<Arguments, Object> action(Runnable operation) {
        return withoutFields(() -> {
            operation.run();
            return Map.of();
        });
    }

    private Object listRules() {
        List<String> neverHit =
                kit.rules().audit().stream().map(Finding::message).toList();
        return Map.of(
                "rules", kit.rules().all().stream().map(ActiveRule::status).toList(), "never_hit", neverHit);
    }

    private Object createTopic(Arguments fields) {
        fields.only("name", "partitions", "replication_factor", "configs");
        kit.topics()
                .create(
                        fields.text("name"),
                        fields.number("partitions", 1, 10_000, 0),
                        fields.number("replication_factor", 1, ClusterOptions.MAX_BROKERS, 0),
                        fields.map("configs"));
        return Map.of();
    }

    private Object write(Arguments fields) {
        fields.only("topic", "records");
        List<Topics.Input> inputs =
                fields.list("records").stream().map(ControlRoutes::input).toList();
        if (inputs.isEmpty()) {
            throw ControlException.invalid(
                    "\"records\" is missing or empty; list strings, or objects with key and value");
        }
        kit.topics().write(fields.text("topic"), inputs);
        return Map.of();
    }

    private static Topics.Input input(JsonElement element) {
        if (!element.isJsonObject()) {
            return Topics.Input.of(null, Arguments.scalar("records", element), Map.of(), -1);
        }
        Arguments record = Arguments.in("records", element).only("key", "value", "headers", "partition");
        JsonElement key = record.raw("key");
        JsonElement value = record.raw("value");
        return Topics.Input.of(
                key == null ? null : Arguments.scalar("key", key),
                value == null ? null : Arguments.scalar("value", value),
                record.map("headers"),
                record.number("partition", 0, Integer.MAX_VALUE, -1));
    }

    private Object drain(Arguments fields) {
        fields.only("group", "topics", "timeout_ms");
        kit.drain(fields.text("group"), fields.texts("topics"), fields.timeout(WAIT_TIMEOUT));
        return Map.of();
    }
}
