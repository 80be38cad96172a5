package dev.balsa.mirror;

import dev.balsa.mirror.SettingsSync.Mode;
import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.AclResourceType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the settings of one kind equal on both sides, as far as the mirror {@linkplain Ownership owns} them, and
 * reports the rest. The copy never allows what the source allowed neither before nor after its changes. Single use.
 */
final class Reconciliation {
    /**
     * @param source the selected settings
     * @param copy all settings
     * @param isObsolete tells whether a setting of the copy is selected, and the source lacks it
     * @param groups the selected groups of the source
     * @param principal the mirror's own on the copy
     */
    record Sides(
            Subject subject,
            List<? extends Setting> source,
            List<? extends Setting> copy,
            Predicate<Setting> isObsolete,
            Set<String> groups,
            String principal) {}

    private static final String BY_HAND = " the copy yourself, or leave it out with --exclude-settings";

    private final MirrorContext context;
    private final TopicSync topics;
    private final Mode mode;
    private final Collection<String> planned;
    private final Sides sides;
    private final Assessment result;
    private final SortedMap<String, Setting> source = new TreeMap<>();
    private final SortedMap<String, Setting> copy = new TreeMap<>();
    private final List<Setting> missing = new ArrayList<>();
    private final List<Setting> removed = new ArrayList<>();
    private @Nullable Ownership ownership;

    /** @param planned the topics that a plan would turn into mirrors */
    Reconciliation(
            MirrorContext context,
            TopicSync topics,
            Mode mode,
            Collection<String> planned,
            Sides sides,
            Assessment result) {
        this.context = context;
        this.topics = topics;
        this.mode = mode;
        this.planned = planned;
        this.sides = sides;
        this.result = result;
        sides.source().forEach(setting -> source.put(setting.name(), setting));
        sides.copy().forEach(setting -> copy.put(setting.name(), setting));
    }

    /** @param seen the names that this process has seen at the source, which it updates */
    void run(Set<String> seen) {
        result.select(
                sides.subject(),
                source.keySet().stream().filter(this::isIncluded).toList());
        seen.retainAll(copy.keySet());
        seen.addAll(source.keySet());
        List<Setting.Acl> omittedDenials = new ArrayList<>();
        for (Setting setting : source.values()) {
            if (setting instanceof Setting.Acl acl && acl.isDenial() && !follow(acl)) {
                omittedDenials.add(acl);
            } else if (setting instanceof Setting.Acl acl && closesCopy(acl)) {
                differs(
                        acl,
                        " closes the copy to producers, since it was copied before it was left out; restart the mirror with this --exclude-settings and remove it from the copy, or if it is meant to last, do not leave it out");
            }
        }
        for (Setting setting : source.values()) {
            Setting.Acl denial = setting instanceof Setting.Acl acl
                    ? omittedDenials.stream()
                            .filter(each -> each.limits(acl) && !isDeclaredClosing(each, acl))
                            .findFirst()
                            .orElse(null)
                    : null;
            if (denial != null) {
                withhold(setting, denial);
            } else if (!isDenial(setting)) {
                follow(setting);
            }
        }
        findObsolete(seen);
        put(missing.stream().filter(Reconciliation::isDenial));
        Stream.concat(
                        removed.stream().filter(setting -> !isDenial(setting)),
                        removed.stream().filter(Reconciliation::isDenial))
                .forEach(this::remove);
        put(missing.stream().filter(setting -> !isDenial(setting)));
    }

    private boolean isIncluded(String name) {
        return context.settings().settings().contains(name);
    }

    /**
     * By excluding a user's denial of writes that could be copied, but not that user's grant, the operator says that
     * the denial only closes the source.
     */
    private boolean isDeclaredClosing(Setting.Acl denial, Setting.Acl grant) {
        return denial.deniesWrites()
                && !isIncluded(denial.name())
                && denial.obstacle(sides.principal()) == null
                && isIncluded(grant.name())
                && grant.entry().getPrincipal().equals(denial.entry().getPrincipal());
    }

    private boolean closesCopy(Setting.Acl denial) {
        return copy.containsKey(denial.name())
                && source.values().stream()
                        .anyMatch(setting -> setting instanceof Setting.Acl grant
                                && isDeclaredClosing(denial, grant)
                                && denial.limits(grant))
                && concernsSelection(denial);
    }

    private Ownership ownership() {
        if (ownership == null) {
            ownership = new Ownership(context, topics, planned);
        }
        return ownership;
    }

    /** Returns whether the copy has the source's setting, or gets it now. */
    private boolean follow(Setting setting) {
        Setting present = copy.get(setting.name());
        if (present != null && present.value().equals(setting.value())) {
            return true;
        } else if (!isIncluded(setting.name())) {
            return false;
        }
        String obstacle = setting instanceof Setting.Acl acl ? acl.obstacle(sides.principal()) : null;
        if (obstacle != null) {
            differs(setting, " is not copied: " + obstacle + "; leave it out with --exclude-settings");
            return false;
        }
        String claim = ownership().claim(setting);
        if (claim == null) {
            missing.add(setting);
        } else if (isMirrorsOwn(setting) || (mode == Mode.RUN && isOnTopics(setting) && !coversMirror(setting))) {
            result.note(setting.name() + " is not copied: " + claim);
        } else {
            differs(setting, " is not copied: " + claim + "; set it on" + BY_HAND);
        }
        return claim == null;
    }

    /** Without its DENY, an ALLOW would grant more than it does at the source. */
    private void withhold(Setting grant, Setting.Acl denial) {
        if (!isIncluded(grant.name())) {
            return;
        }
        boolean isOwned = ownership().claim(grant) == null;
        if (mode == Mode.RUN && !isOwned && isOnTopics(grant) && !coversMirror(grant)) {
            return;
        }
        boolean isPresent = copy.containsKey(grant.name());
        if (isPresent && isOwned && mode.changesCopy() && !isMirrorsOwn(grant)) {
            removed.add(grant);
            isPresent = false;
        }
        differs(
                grant,
                (isPresent ? " allows more on the copy, which lacks " : " is not copied, since the copy would lack ")
                        + denial.name()
                        + "; set narrower ACLs on the copy, and leave out both with --exclude-settings");
    }

    private void findObsolete(Set<String> seen) {
        List<Setting> obsolete = copy.values().stream()
                .filter(setting -> !source.containsKey(setting.name()) && isIncluded(setting.name()))
                // The mirror may need on the copy a right that it loses at the source.
                .filter(setting -> sides.isObsolete().test(setting) && !isMirrorsOwn(setting))
                .toList();
        List<Setting> deleted = obsolete.stream()
                .filter(setting -> seen.contains(setting.name()) && ownership().claim(setting) == null)
                .toList();
        String loss = deleted.isEmpty() ? null : context.suspectedLoss();
        if (loss == null) {
            deleted.stream().filter(setting -> !isDenial(setting)).forEach(removed::add);
            deleted.stream()
                    .filter(setting -> setting instanceof Setting.Acl acl && acl.isDenial() && !limitsRemaining(acl))
                    .forEach(removed::add);
        }
        for (Setting setting : obsolete) {
            if (loss != null && deleted.contains(setting)) {
                differs(setting, " stays on the copy although the source lacks it, since " + loss);
            } else if (!removed.contains(setting) && mode != Mode.PLAN && concernsSelection(setting)) {
                boolean closesCopy = setting instanceof Setting.Acl acl && acl.closesSource();
                differs(
                        setting,
                        (closesCopy ? " closes the copy to producers" : " exists only on the copy") + "; remove it from"
                                + BY_HAND);
            } else if (!removed.contains(setting)) {
                result.note(setting.name() + " exists only on the copy, and stays");
            }
        }
    }

    /** Returns whether the DENY limits an ALLOW that only the copy has, and keeps. */
    private boolean limitsRemaining(Setting.Acl denial) {
        return copy.values().stream()
                .filter(setting -> !source.containsKey(setting.name()) && !removed.contains(setting))
                .anyMatch(setting -> setting instanceof Setting.Acl grant && denial.limits(grant));
    }

    /** Returns whether a setting that only the copy has applies to something that is still being copied. */
    private boolean concernsSelection(Setting setting) {
        if (isOnTopics(setting)) {
            return coversMirror(setting);
        } else if (setting instanceof Setting.Acl acl && acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_GROUP)) {
            return ownership()
                    .isAnyAtSource(sides.groups().stream().filter(acl::covers).toList());
        }
        return ownership().claim(setting) == null || ownership().mayApplyAtSource(setting);
    }

    private static boolean isOnTopics(Setting setting) {
        return setting instanceof Setting.Acl acl && acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_TOPIC);
    }

    private boolean coversMirror(Setting setting) {
        return setting instanceof Setting.Acl acl
                && context.topics().values().stream()
                        .anyMatch(topic -> !topic.isPromoted() && acl.covers(topic.name()));
    }

    private boolean isMirrorsOwn(Setting setting) {
        return setting instanceof Setting.Acl(var entry) && entry.getPrincipal().equals(sides.principal());
    }

    private static boolean isDenial(Setting setting) {
        return setting instanceof Setting.Acl acl && acl.isDenial();
    }

    private void differs(Setting setting, String problem) {
        result.differs(sides.subject(), setting.name(), setting.name() + problem);
    }

    private void remove(Setting setting) {
        if (mode.changesCopy()) {
            setting.remove(context.copy(), ownership().token());
        } else {
            differs(setting, " has been removed at the source, but not yet on the copy");
        }
    }

    private void put(Stream<Setting> settings) {
        Map<String, Setting> byName = new TreeMap<>();
        settings.forEach(setting -> byName.put(setting.name(), setting));
        if (mode == Mode.VERIFY) {
            byName.values().forEach(setting -> differs(setting, " is missing or different on the copy"));
            return;
        }
        // Only a topic that exists can be a dead-letter topic.
        byName.values()
                .removeIf(setting -> setting instanceof Setting.GroupOption option
                        && option.isDeadLetterTopic()
                        && planned.contains(option.value()));
        var results = context.tasks().forEach(byName.keySet(), name -> {
            Objects.requireNonNull(byName.get(name))
                    .put(context.copy(), ownership().token(), mode == Mode.PLAN);
            return true;
        });
        results.errors().forEach((name, error) -> {
            Setting setting = Objects.requireNonNull(byName.get(name));
            boolean isInvalid = switch (error.reason()) {
                case REASON_INVALID_CONFIG, REASON_UNKNOWN_TOPIC, REASON_INVALID_REQUEST -> true;
                default -> false;
            };
            // No ALLOW may follow a missing DENY.
            if (!isInvalid || isDenial(setting)) {
                throw error;
            }
            differs(
                    setting,
                    " is not copied: " + error.getMessage()
                            + "; correct that, or leave it out with --exclude-settings");
        });
    }
}
