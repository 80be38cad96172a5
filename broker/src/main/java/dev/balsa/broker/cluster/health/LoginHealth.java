package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.security.ListenerSecuritySettings;
import dev.balsa.broker.security.LoginFault;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.security.access.SecurityImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Reports what keeps clients from logging in on this node. Open connections hide it. */
public record LoginHealth(
        Supplier<List<LoginFault>> faults,
        SecuritySettings settings,
        Set<String> kafkaListeners,
        Supplier<SecurityImage> security)
        implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        List<LoginFault> found = new ArrayList<>(faults.get());
        List<String> withoutUsers =
                settings.listeners().keySet().stream().filter(this::lacksUsers).toList();
        if (!withoutUsers.isEmpty()) {
            found.add(LoginFault.impossible("no client can log in on the listener " + String.join(", ", withoutUsers)
                    + ", since no user has a password for its mechanisms; run `balsa user set`, or set"
                    + " bootstrap.admin.password.file"));
        }
        return found.stream()
                .map(fault -> new Problem(
                        fault.isError() ? Problem.Severity.ERROR : Problem.Severity.WARNING,
                        fault.kind(),
                        brokerId,
                        "on broker " + brokerId + ", " + fault.message()))
                .toList();
    }

    private boolean lacksUsers(String name) {
        ListenerSecuritySettings listener = settings.listener(name);
        Set<String> mechanisms = listener.saslMechanisms();
        boolean needsScram = kafkaListeners.contains(name) && !mechanisms.contains("PLAIN");
        return listener.methods().equals(Set.of(AuthenticationMethod.PASSWORD))
                && security.get().users().stream()
                        .flatMap(user -> user.credentials().stream())
                        .noneMatch(credential -> !needsScram
                                || mechanisms.contains(credential.mechanism().saslName()));
    }
}
