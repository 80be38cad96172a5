package dev.balsa.mirror;

import dev.balsa.mirror.Reconciliation.Sides;
import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.DescribeConfigsRequest;
import dev.balsa.proto.v1.ListClientQuotasRequest;
import dev.balsa.proto.v1.OptionSource;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the options of groups, and on request ACLs and quotas, from both sides. It selects those that concern the
 * command, and has a {@link Reconciliation} copy or compare them.
 */
final class SettingsSync {
    /** The command, which decides how a difference is handled. */
    enum Mode {
        PLAN,
        VERIFY,
        PROMOTE,
        RUN;

        boolean changesCopy() {
            return this == PROMOTE || this == RUN;
        }
    }

    private final MirrorContext context;
    private final TopicSync topics;
    private final Mode mode;

    /** The copy does not record which settings came from the source, so only those seen there are removed again. */
    private final Map<Subject, Set<String>> seen = new EnumMap<>(Subject.class);

    private Set<String> groupsWithOptions = Set.of();

    SettingsSync(MirrorContext context, TopicSync topics, Mode mode) {
        this.context = context;
        this.topics = topics;
        this.mode = mode;
    }

    /**
     * @param clusterId that of the source, without which nothing is changed
     * @param planned the topics that a plan would turn into mirrors
     */
    Assessment sync(String clusterId, Collection<String> planned) {
        var result = new Assessment();
        Map<Subject, Function<Assessment, Sides>> readers = new EnumMap<>(Map.<Subject, Function<Assessment, Sides>>of(
                Subject.ACLS, this::readAcls,
                Subject.QUOTAS, this::readQuotas,
                Subject.GROUP_OPTIONS, this::readGroupOptions));
        readers.keySet().retainAll(context.settings().subjects());
        readers.forEach((subject, reader) -> {
            try {
                Sides sides = context.tasks().retry(() -> reader.apply(result));
                if (!context.tasks().retry(context.source()::clusterId).equals(clusterId)) {
                    throw MirrorException.unavailable("the source's address leads to another cluster");
                }
                new Reconciliation(context, topics, mode, planned, sides, result)
                        .run(seen.computeIfAbsent(subject, _ -> new HashSet<>()));
                result.complete(subject);
            } catch (MirrorException e) {
                result.notListed(subject, subject.label() + " are not copied: " + e.getMessage());
            }
        });
        return result;
    }

    private Sides readAcls(Assessment result) {
        Source.Acls source = context.source().acls();
        Set<String> groups = selectedGroups();
        var principal = context.copy().principal();
        List<Setting.Acl> copy =
                context.copy().acls().stream().map(Setting.Acl::new).toList();
        List<Setting.Acl> all = new ArrayList<>();
        for (Setting.Acl acl : source.entries().stream().map(Setting.Acl::new).toList()) {
            if (acl.closesSource()) {
                result.note(
                        acl.name()
                                + " is not copied: it closes the source to producers; if it is meant to last, add it on the copy after the promotion");
            } else if (!acl.canApply()) {
                result.note(acl.name() + " is not copied: it could never apply");
            } else {
                all.add(acl);
            }
        }
        List<Setting.Acl> grants = all.stream()
                .filter(acl -> !acl.isDenial() && isSelected(acl, groups))
                .toList();
        // A DENY comes along with each ALLOW that it limits.
        List<Setting.Acl> selected = all.stream()
                .filter(acl -> isSelected(acl, groups)
                        || (acl.isDenial() && grants.stream().anyMatch(acl::limits)))
                .toList();
        source.unsupported().stream()
                .map(acl -> "ACL " + acl)
                .filter(context.settings().settings()::contains)
                .forEach(
                        name -> result.differs(
                                Subject.ACLS,
                                name,
                                name
                                        + " is not copied: Balsa has no such resource or operation; leave it out with --exclude-settings"));
        selected.stream()
                .filter(acl ->
                        acl.deniesWrites() && context.settings().settings().contains(acl.name()))
                .forEach(
                        acl -> result.note(
                                acl.name()
                                        + " is copied like any other; if it only closes the source, leave it out with --exclude-settings, also in `balsa mirror run`"));
        if (!principal.getAclsEnforced() && !selected.isEmpty()) {
            result.note("the copy does not enforce ACLs; set authorization.enable=true on its brokers");
        }
        // After a failback, the copy may still have the denial that once closed it.
        Set<String> atSource = source.entries().stream()
                .map(Setting.Acl::new)
                .filter(acl -> !acl.closesSource())
                .map(Setting.Acl::name)
                .collect(Collectors.toSet());
        return new Sides(
                Subject.ACLS,
                selected,
                copy,
                setting ->
                        setting instanceof Setting.Acl acl && !atSource.contains(acl.name()) && isSelected(acl, groups),
                groups,
                principal.getPrincipal());
    }

    private Set<String> selectedGroups() {
        return new GroupPositions(context, List.of()).groups().keySet();
    }

    private boolean isSelected(Setting.Acl acl, Set<String> groups) {
        if (acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)) {
            return isSelected(acl, context.settings().topics(), topics.selected());
        }
        return !acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_GROUP)
                || isSelected(acl, context.settings().groups(), groups);
    }

    private static boolean isSelected(Setting.Acl acl, Selection selection, Set<String> names) {
        String name = acl.entry().getResourceName();
        return acl.isExact()
                ? selection.contains(name)
                : names.stream().anyMatch(acl::covers) || (selection.included().isEmpty() && selection.contains(name));
    }

    private Sides readQuotas(Assessment result) {
        List<Setting.Quota> source = Setting.Quota.of(context.source().quotas());
        source.stream()
                .filter(quota -> !quota.key().endsWith("_byte_rate"))
                .forEach(quota -> result.note(quota.name() + " has no effect on Balsa"));
        var copy = context.copy()
                .call(SecurityServiceGrpc.getListClientQuotasMethod(), ListClientQuotasRequest.getDefaultInstance());
        return new Sides(Subject.QUOTAS, source, Setting.Quota.of(copy.getQuotasList()), _ -> true, Set.of(), "");
    }

    private Sides readGroupOptions(Assessment result) {
        Set<String> groups = selectedGroups();
        var options = context.source().groupOptions(groups);
        Set<String> compared = new TreeSet<>(options.values().keySet());
        // A verdict also covers the options that the source has removed while no mirror ran.
        boolean readsAll = mode == Mode.VERIFY || mode == Mode.PROMOTE;
        compared.removeIf(group -> !readsAll && options.get(group).isEmpty() && !groupsWithOptions.contains(group));
        var copy = context.tasks().forEach(compared, this::optionsOnCopy);
        // The mirror may have no right on the copy to a group of other topics.
        copy.errors()
                .entrySet()
                .removeIf(each -> each.getValue().kind() == MirrorException.Kind.REJECTED
                        && options.get(each.getKey()).isEmpty());
        options.errors().putAll(copy.errors());
        options.errors()
                .keySet()
                .removeIf(group -> !context.settings().settings().contains("option list of group " + group));
        if (options.errors().values().stream().anyMatch(error -> error.kind() == MirrorException.Kind.UNAVAILABLE)) {
            options.all();
        }
        result.notChecked(Subject.GROUP_OPTIONS, "cannot read the option list of group ", options.errors());
        List<Setting.GroupOption> source = copy.values().keySet().stream()
                .flatMap(group -> options.get(group).entrySet().stream()
                        .map(each -> new Setting.GroupOption(group, each.getKey(), each.getValue())))
                .toList();
        List<Setting.GroupOption> present =
                copy.values().values().stream().flatMap(List::stream).toList();
        source.stream()
                .filter(Setting.GroupOption::isDeadLetterTopic)
                .forEach(
                        option -> result.note(
                                "group " + option.group() + " has a dead-letter topic; if the copy enforces"
                                        + " ACLs, its dead letters wait until a principal with permission sets the copied options again"));
        compared.removeIf(group -> copy.values().getOrDefault(group, List.of()).isEmpty()
                && options.get(group).isEmpty());
        groupsWithOptions = compared;
        return new Sides(Subject.GROUP_OPTIONS, source, present, _ -> true, groups, "");
    }

    private List<Setting.GroupOption> optionsOnCopy(String group) {
        var request = DescribeConfigsRequest.newBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(group)
                .build();
        return context.copy().call(ConfigServiceGrpc.getDescribeConfigsMethod(), request).getOptionsList().stream()
                .filter(option -> option.getSource() == OptionSource.OPTION_SOURCE_GROUP)
                .map(option -> new Setting.GroupOption(group, option.getName(), option.getValue()))
                .toList();
    }
}
