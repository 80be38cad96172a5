package dev.balsa.mirror;

import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.DescribeConfigsRequest;
import dev.balsa.proto.v1.GetPrincipalRequest;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListClientQuotasRequest;
import dev.balsa.proto.v1.OptionSource;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Copies the options of groups, and on request ACLs and quotas. The copy does not record which of them came from the
 * source, so only those that this process has seen there are removed again.
 */
final class SettingsSync {
    /**
     * @param changed the settings that the copy lacked or had with another value
     * @param notes those that Balsa does not accept, or that only the copy has
     * @param problems the failures that a right or a retry can end
     */
    record Result(List<String> changed, List<String> notes, List<String> problems) {}

    private final MirrorContext context;
    private final boolean validateOnly;
    private final Map<String, Setting> seenAcls = new TreeMap<>();
    private final Map<String, Setting> seenQuotas = new TreeMap<>();
    private final Map<String, Map<String, Setting>> seenOptions = new TreeMap<>();

    SettingsSync(MirrorContext context, boolean validateOnly) {
        this.context = context;
        this.validateOnly = validateOnly;
    }

    /** @param clusterId that of the source, without which nothing is changed */
    Result sync(String clusterId) {
        var result = new Result(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        if (context.settings().copiesAcls()) {
            attempt("ACLs", result, () -> syncAcls(clusterId, result));
        }
        if (context.settings().copiesQuotas()) {
            attempt("quotas", result, () -> syncQuotas(clusterId, result));
        }
        attempt("group options", result, () -> syncGroupOptions(clusterId, result));
        return result;
    }

    private static void attempt(String subject, Result result, Runnable step) {
        try {
            step.run();
        } catch (MirrorException e) {
            result.problems().add(subject + " are not copied: " + e.getMessage());
        }
    }

    private void confirm(String clusterId) {
        if (!context.source().clusterId().equals(clusterId)) {
            throw MirrorException.unavailable("the source's address leads to another cluster");
        }
    }

    private void syncAcls(String clusterId, Result result) {
        Source.Acls source = context.source().acls();
        confirm(clusterId);
        source.unsupported()
                .forEach(acl ->
                        result.notes().add("ACL " + acl + " is not copied: Balsa has no such resource or operation"));
        String principal = context.copy()
                .call(SecurityServiceGrpc.getGetPrincipalMethod(), GetPrincipalRequest.getDefaultInstance())
                .getPrincipal();
        List<Setting> wanted = new ArrayList<>();
        for (AclEntry entry : source.entries()) {
            var acl = new Setting.Acl(entry);
            String obstacle = acl.obstacle(principal);
            if (obstacle != null) {
                result.notes().add(acl.name() + " is not copied: " + obstacle);
                continue;
            }
            wanted.add(acl);
            if (acl.deniesWrites()) {
                result.notes()
                        .add(
                                acl.name()
                                        + " is copied; if it only closes the source, remove it from the copy after the promotion");
            }
        }
        List<Setting> present = new ArrayList<>();
        var request = ListAclsRequest.newBuilder();
        do {
            var page = context.copy().call(SecurityServiceGrpc.getListAclsMethod(), request.build());
            page.getAclsList().forEach(entry -> present.add(new Setting.Acl(entry)));
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        reconcile(wanted, present, seenAcls, result);
        // The mirror may need on the copy a right that it loses at the source.
        seenAcls.values()
                .removeIf(setting -> setting instanceof Setting.Acl(var entry)
                        && entry.getPrincipal().equals(principal));
    }

    private void syncQuotas(String clusterId, Result result) {
        List<Setting.Quota> wanted = Setting.Quota.of(context.source().quotas());
        confirm(clusterId);
        wanted.stream()
                .filter(quota -> !quota.key().endsWith("_byte_rate"))
                .forEach(quota -> result.notes().add(quota.name() + " has no effect on Balsa"));
        var present = context.copy()
                .call(SecurityServiceGrpc.getListClientQuotasMethod(), ListClientQuotasRequest.getDefaultInstance());
        reconcile(wanted, Setting.Quota.of(present.getQuotasList()), seenQuotas, result);
    }

    private void syncGroupOptions(String clusterId, Result result) {
        Set<String> groups = new GroupPositions(context, List.of()).groups().keySet();
        var options = context.source().groupOptions(groups);
        confirm(clusterId);
        seenOptions.keySet().retainAll(groups);
        Map<String, String> unreadable = new TreeMap<>();
        options.errors().forEach((group, error) -> unreadable.put(group, error.getMessage()));
        Texts.byCause(unreadable).forEach(line -> result.notes().add("cannot read the options of group " + line));
        options.values().forEach((group, values) -> {
            if (!values.isEmpty() || seenOptions.containsKey(group)) {
                attempt("the options of group " + group, result, () -> syncGroup(group, values, result));
            }
        });
    }

    private void syncGroup(String group, Map<String, String> values, Result result) {
        var request = DescribeConfigsRequest.newBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(group)
                .build();
        var present =
                context.copy().call(ConfigServiceGrpc.getDescribeConfigsMethod(), request).getOptionsList().stream()
                        .filter(option -> option.getSource() == OptionSource.OPTION_SOURCE_GROUP)
                        .map(option -> new Setting.GroupOption(group, option.getName(), option.getValue()))
                        .toList();
        var wanted = values.entrySet().stream()
                .map(each -> new Setting.GroupOption(group, each.getKey(), each.getValue()))
                .toList();
        reconcile(wanted, present, seenOptions.computeIfAbsent(group, _ -> new TreeMap<>()), result);
    }

    private void reconcile(
            List<? extends Setting> source, List<? extends Setting> copy, Map<String, Setting> seen, Result result) {
        Map<String, Setting> extra = new TreeMap<>();
        copy.forEach(setting -> extra.put(setting.name(), setting));
        Map<String, Setting> wanted = new TreeMap<>();
        List<Setting> missing = new ArrayList<>();
        for (Setting setting : source) {
            Setting present = extra.remove(setting.name());
            if (wanted.put(setting.name(), setting) == null
                    && (present == null || !present.value().equals(setting.value()))) {
                missing.add(setting);
            }
        }
        List<Setting> removed = extra.values().stream()
                .filter(setting -> seen.containsKey(setting.name()))
                .toList();
        extra.keySet().stream()
                .filter(name -> !seen.containsKey(name))
                .forEach(name -> result.notes().add(name + " exists only on the copy, and stays"));
        seen.putAll(wanted);
        // In this order, the copy never allows what the source allowed neither before nor after its changes.
        put(missing.stream().filter(SettingsSync::isDenial), result);
        removed.stream()
                .sorted(Comparator.comparing(SettingsSync::isDenial))
                .forEach(setting -> setting.remove(context.copy()));
        put(missing.stream().filter(setting -> !isDenial(setting)), result);
        seen.keySet().retainAll(wanted.keySet());
    }

    private static boolean isDenial(Setting setting) {
        return setting instanceof Setting.Acl acl && acl.isDenial();
    }

    private void put(Stream<Setting> settings, Result result) {
        Map<String, Setting> byName = new TreeMap<>();
        settings.forEach(setting -> byName.put(setting.name(), setting));
        var results = context.tasks().forEach(byName.keySet(), name -> {
            Objects.requireNonNull(byName.get(name)).put(context.copy(), validateOnly);
            return true;
        });
        result.changed().addAll(results.values().keySet());
        results.errors().forEach((name, error) -> {
            switch (error.reason()) {
                case REASON_INVALID_CONFIG, REASON_UNKNOWN_TOPIC, REASON_MIRROR_READ_ONLY ->
                    result.notes().add(name + " is not copied: " + error.getMessage());
                // Also the reason of an exhausted limit, after which no ALLOW may follow a missing DENY.
                case REASON_INVALID_REQUEST -> {
                    if (isDenial(Objects.requireNonNull(byName.get(name)))) {
                        throw error;
                    }
                    result.notes().add(name + " is not copied: " + error.getMessage());
                }
                default -> throw error;
            }
        });
    }
}
