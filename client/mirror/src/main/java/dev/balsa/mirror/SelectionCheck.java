package dev.balsa.mirror;

import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Tally.Subject;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Checks that a command sees all that it is meant to select, and that the selected mirrors still have their source. */
record SelectionCheck(MirrorContext context, TopicSync topics) {
    /** Call it after {@link TopicSync#discover}. */
    void run(Assessment assessment) {
        assessment.select(Subject.TOPICS, topics.selected());
        for (TopicState topic : context.topics().values()) {
            MirrorException error = topics.readError(topic.name());
            if (topic.isPromoted() && !topics.selected().contains(topic.name())) {
                assessment.note("topic " + topic.name() + " is promoted, and the source no longer has it");
            } else if (topic.lossCause() != null) {
                assessment.differs(Subject.TOPICS, topic.name(), "topic " + topic.name() + ": " + topic.lossCause());
            } else if (topic.isPromoted() && error != null) {
                assessment.notChecked(
                        Subject.TOPICS,
                        topic.name(),
                        "topic " + topic.name() + ": " + error.getMessage() + "; " + PromotedTopics.EXCLUDE);
            }
        }
        context.tasks().retryRun(() -> checkPatterns(assessment));
    }

    /** Fails for a pattern that matches nothing, and for a selection of all that the source may limit. */
    void checkPatterns(Assessment assessment) {
        boolean namesAll = !context.settings().topics().containsAnyName()
                && !context.settings().groups().containsAnyName();
        Set<Subject> hidden = namesAll ? Set.of() : context.source().hiddenSubjects();
        List<String> topicNames = Stream.concat(topics.sourceNames().stream(), context.topics().keySet().stream())
                .toList();
        check(Subject.TOPICS, context.settings().topics(), topicNames, hidden, assessment);
        Selection groups = context.settings().groups();
        List<Group> listed =
                groups.included().isEmpty() ? List.of() : context.source().groups();
        check(Subject.GROUPS, groups, listed.stream().map(Group::name).toList(), hidden, assessment);
    }

    private static void check(
            Subject subject,
            Selection selection,
            Collection<String> names,
            Set<Subject> hidden,
            Assessment assessment) {
        String option = "--" + subject.label();
        for (String pattern : selection.unmatched(names)) {
            assessment.notChecked(
                    subject,
                    pattern,
                    "nothing at the source matches " + option + " " + pattern
                            + "; correct or remove the pattern, or allow the mirror DESCRIBE there");
        }
        if (selection.containsAnyName() && hidden.contains(subject)) {
            assessment.notListed(
                    subject,
                    "the source may hide " + subject.label() + " from the mirror; allow it DESCRIBE on all "
                            + subject.label() + " there, or name them with " + option);
        }
    }
}
