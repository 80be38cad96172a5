package dev.balsa.chaos.report;

import com.google.gson.stream.JsonWriter;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.FaultInterval;
import dev.balsa.chaos.check.Finding;
import dev.balsa.chaos.check.RunStatistics;
import dev.balsa.chaos.check.Unavailability;
import dev.balsa.chaos.check.Verdict;
import java.io.IOException;
import java.io.StringWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Renders a check result as deterministic JSON. */
public final class ResultsJson {
    private static final int VERSION = 2;

    private ResultsJson() {}

    public static String of(CheckResult checkResult) {
        StringWriter out = new StringWriter();
        try {
            JsonWriter json = new JsonWriter(out);
            json.setIndent("  ");
            write(json, checkResult);
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory", e);
        }
        return out.append('\n').toString();
    }

    private static void write(JsonWriter json, CheckResult checkResult) throws IOException {
        json.beginObject();
        json.name("format").value("balsa-chaos-results");
        json.name("version").value(VERSION);
        json.name("name").value(checkResult.header().name());
        json.name("seed").value(Long.toString(checkResult.header().seed()));
        json.name("outcome").value(checkResult.outcome().name().toLowerCase(Locale.ROOT));
        json.name("voidReasons");
        strings(json, checkResult.voidReasons());
        json.name("replay").value(checkResult.header().replay());
        json.name("plan");
        strings(json, checkResult.header().plan());
        json.name("statistics");
        statistics(json, checkResult.statistics());
        json.name("properties").beginArray();
        for (Verdict verdict : checkResult.verdicts()) {
            verdict(json, verdict);
        }
        json.endArray();
        unavailability(json, checkResult);
        json.name("faults").beginArray();
        for (FaultInterval fault : checkResult.faults()) {
            fault(json, fault);
        }
        json.endArray();
        json.endObject();
    }

    private static void statistics(JsonWriter json, RunStatistics statistics) throws IOException {
        json.beginObject();
        json.name("durationMs").value(Durations.ms(statistics.durationNs()));
        json.name("operations").value(statistics.operations());
        json.name("recordsSent").value(statistics.recordsSent());
        json.name("recordsAcknowledged").value(statistics.recordsAcknowledged());
        json.name("recordsRejected").value(statistics.recordsRejected());
        json.name("recordsUnknown").value(statistics.recordsUnknown());
        json.name("recordsReturned").value(statistics.recordsReturned());
        json.name("faults").value(statistics.faultCount());
        json.name("faultsByKind").beginObject();
        for (Map.Entry<String, Integer> kind : statistics.faults().entrySet()) {
            json.name(kind.getKey()).value(kind.getValue());
        }
        json.endObject();
        json.name("elections").value(statistics.elections());
        json.name("lostWithLeader").value(statistics.lostWithLeader());
        json.name("copiesWithoutIdempotence").value(statistics.copiesWithoutIdempotence());
        json.name("transactions").beginObject();
        json.name("committed").value(statistics.transactions().committed());
        json.name("aborted").value(statistics.transactions().aborted());
        json.name("other").value(statistics.transactions().other());
        json.endObject();
        json.endObject();
    }

    private static void verdict(JsonWriter json, Verdict verdict) throws IOException {
        json.beginObject();
        json.name("anomaly").value(verdict.anomaly().text());
        json.name("property").value(verdict.anomaly().property());
        switch (verdict) {
            case Verdict.Absent absent -> {
                json.name("verdict").value("passed");
                json.name("checked").value(absent.checked());
            }
            case Verdict.NotChecked notChecked -> {
                json.name("verdict").value("not-checked");
                json.name("reason").value(notChecked.reason());
            }
            case Verdict.Found found -> {
                json.name("verdict").value("violated");
                json.name("checked").value(found.checked());
                json.name("count").value(found.count());
                json.name("examples").beginArray();
                for (Finding finding : found.examples()) {
                    json.beginObject();
                    json.name("description").value(finding.description());
                    json.name("lines").beginArray();
                    for (long line : finding.lines()) {
                        json.value(line);
                    }
                    json.endArray();
                    json.endObject();
                }
                json.endArray();
            }
        }
        json.endObject();
    }

    private static void unavailability(JsonWriter json, CheckResult checkResult) throws IOException {
        json.name("unavailability").beginArray();
        for (PartitionUnavailability one : PartitionUnavailability.of(
                checkResult.unavailability(),
                checkResult.statistics().acknowledgedSends().keySet())) {
            json.beginObject();
            json.name("partition").value(one.partition());
            json.name("windows").value(one.windows());
            json.name("longestMs").value(Durations.ms(one.longestNs()));
            json.name("medianMs").value(Durations.ms(one.medianNs()));
            json.name("totalMs").value(Durations.ms(one.totalNs()));
            json.endObject();
        }
        json.endArray();
        json.name("windows").beginArray();
        for (Unavailability window : checkResult.unavailability()) {
            json.beginObject();
            json.name("partition").value(window.partition());
            json.name("fromMs").value(Durations.ms(window.fromNs()));
            json.name("lengthMs").value(Durations.ms(window.lengthNs()));
            json.name("recovered").value(!window.isOpen());
            json.name("faults");
            numbers(json, window.faults());
            json.endObject();
        }
        json.endArray();
    }

    private static void fault(JsonWriter json, FaultInterval fault) throws IOException {
        json.beginObject();
        json.name("id").value(fault.id());
        json.name("fault").value(fault.fault());
        json.name("target").value(fault.target());
        json.name("brokers");
        numbers(json, fault.brokers());
        json.name("fromMs").value(Durations.ms(fault.beginNs()));
        json.name("untilMs").value(Durations.ms(fault.endNs()));
        json.endObject();
    }

    private static void numbers(JsonWriter json, List<Integer> numbers) throws IOException {
        json.beginArray();
        for (int number : numbers) {
            json.value(number);
        }
        json.endArray();
    }

    private static void strings(JsonWriter json, List<String> texts) throws IOException {
        json.beginArray();
        for (String text : texts) {
            json.value(text);
        }
        json.endArray();
    }
}
