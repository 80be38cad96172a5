package dev.balsa.mirror;

import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Collects the {@link Findings} of a command. A selected item counts as not checked until its kind is {@linkplain
 * #complete complete}, so a step that is skipped cannot lead to a success.
 */
final class Assessment {
    private static final class Items {
        final Set<String> selected = new HashSet<>();
        final Set<String> different = new HashSet<>();
        final Set<String> unchecked = new HashSet<>();
        boolean isListed;
        boolean isComplete;
    }

    private final Map<Subject, Items> items = new EnumMap<>(Subject.class);
    private final List<Findings.TopicResult> topics = new ArrayList<>();
    private final Set<String> groups = new TreeSet<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Set<String> problems = new LinkedHashSet<>();
    private long comparedRecords;

    Assessment() {}

    /** Starts with all kinds of items that the settings select. */
    Assessment(MirrorSettings settings) {
        settings.subjects().forEach(this::of);
    }

    private Items of(Subject subject) {
        return items.computeIfAbsent(subject, _ -> new Items());
    }

    /** Names the selected items of a kind. */
    void select(Subject subject, Collection<String> names) {
        of(subject).selected.addAll(names);
        of(subject).isListed = true;
    }

    /** Declares that each selected item of the kind has been checked, so that those without a problem are equal. */
    void complete(Subject subject) {
        of(subject).isComplete = true;
    }

    /** The caller adds the problem, which may concern several items. */
    void differs(Subject subject, String name) {
        of(subject).different.add(name);
    }

    void differs(Subject subject, String name, String problem) {
        differs(subject, name);
        fail(problem);
    }

    void notChecked(Subject subject, String name, String problem) {
        of(subject).unchecked.add(name);
        fail(problem);
    }

    /** Adds the items that could not be read, with one problem for each cause. */
    void notChecked(Subject subject, String prefix, Map<String, MirrorException> errors) {
        Map<String, String> causes = new TreeMap<>();
        errors.forEach((name, error) -> causes.put(name, error.getMessage()));
        of(subject).unchecked.addAll(causes.keySet());
        Texts.byCause(causes).forEach(line -> fail(prefix + line));
    }

    /** Declares that the items of a kind could not all be listed. */
    void notListed(Subject subject, String problem) {
        of(subject).unchecked.add("");
        fail(problem);
    }

    void fail(String problem) {
        problems.add(problem);
    }

    void note(String note) {
        notes.add(note);
    }

    void addGroup(String name) {
        groups.add(name);
    }

    void addComparedRecords(long count) {
        comparedRecords += count;
    }

    void add(MirrorTopic mirror, Findings.Action action, long lagOffsets) {
        topics.add(new Findings.TopicResult(
                mirror.getTopic(), mirror.getPartitions(), action, lagOffsets, new TreeMap<>(mirror.getConfigsMap())));
    }

    /** Adds the items, notes and problems of a step. */
    void addAll(Assessment step) {
        step.items.forEach((subject, found) -> {
            Items own = of(subject);
            own.selected.addAll(found.selected);
            own.different.addAll(found.different);
            own.unchecked.addAll(found.unchecked);
            own.isListed |= found.isListed;
            own.isComplete |= found.isComplete;
        });
        notes.addAll(step.notes);
        problems.addAll(step.problems);
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    List<String> problems() {
        return List.copyOf(problems);
    }

    boolean hasProblems() {
        return !problems.isEmpty();
    }

    List<Tally> tallies() {
        return items.entrySet().stream()
                .map(each -> tally(each.getKey(), each.getValue()))
                .toList();
    }

    private static Tally tally(Subject subject, Items items) {
        Set<String> unchecked = new HashSet<>(items.unchecked);
        boolean isListed = !unchecked.remove("") && items.isListed;
        if (!items.isComplete) {
            unchecked.addAll(items.selected);
        }
        unchecked.removeAll(items.different);
        long equal = items.selected.stream()
                .filter(name -> !unchecked.contains(name) && !items.different.contains(name))
                .count();
        return new Tally(subject, isListed, (int) equal, items.different.size(), unchecked.size());
    }

    /** Fails unless every selected item is equal. */
    void requireAllEqual() {
        if (!hasProblems()) {
            tallies().stream()
                    .filter(tally -> !tally.areAllEqual())
                    .forEach(tally -> fail("not all " + tally.subject().label() + " were checked; repeat the command"));
        }
    }

    Findings finish() {
        requireAllEqual();
        return new Findings(
                topics.stream()
                        .sorted(Comparator.comparing(Findings.TopicResult::topic))
                        .toList(),
                List.copyOf(groups),
                comparedRecords,
                tallies(),
                notes(),
                problems());
    }
}
