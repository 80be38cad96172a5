package dev.balsa.broker.api.access;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataListener;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes requests against this broker's metadata image, and ends waiting requests that lose their access. Every API
 * method starts with {@link #of}, so front ends only authenticate. Thread-safe.
 */
public final class AccessControl implements MetadataListener {
    /**
     * After this time, a restarted broker that finds no controller serves from the image that it has, as a running one
     * would.
     */
    private static final long MAX_CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** @param superUsers principals that no ACL restricts */
    public record Settings(Enforcement enforcement, Set<String> superUsers) {
        public static final Settings DISABLED = new Settings(Enforcement.OFF, Set.of());

        /** If false, every principal may do everything. */
        public boolean isEnabled() {
            return enforcement == Enforcement.ON;
        }
    }

    private final Settings settings;
    private final MetadataSource metadata;
    private final BooleanSupplier isCaughtUp;
    private final AuditLog audit;
    private final MonotonicClock clock;
    private final InstantSource wallClock;
    private final Executor executor;
    private final long startedNanos;
    private final Set<AccessWatch> watches = Collections.synchronizedSet(new LinkedHashSet<>());
    private volatile boolean isLoaded;

    /** Metadata event loop only. */
    private @Nullable SecurityImage watched;

    /**
     * @param isCaughtUp whether the broker has applied the metadata log up to its registration
     * @param executor checks the waiting requests after a change
     */
    public AccessControl(
            Settings settings,
            MetadataSource metadata,
            BooleanSupplier isCaughtUp,
            AuditLog audit,
            MonotonicClock clock,
            InstantSource wallClock,
            Executor executor) {
        this.settings = settings;
        this.metadata = metadata;
        this.isCaughtUp = isCaughtUp;
        this.audit = audit;
        this.clock = clock;
        this.wallClock = wallClock;
        this.executor = executor;
        this.startedNanos = clock.nanos();
    }

    /**
     * False while a restarted broker catches up, since the image that it has stored may lack the latest revocations.
     */
    public boolean isLoaded() {
        if (!isLoaded && (isCaughtUp.getAsBoolean() || clock.nanos() - startedNanos >= MAX_CATCH_UP_NANOS)) {
            isLoaded = true;
        }
        return isLoaded;
    }

    public Settings settings() {
        return settings;
    }

    public AuditLog audit() {
        return audit;
    }

    /**
     * Returns the current rights of a request's principal.
     *
     * @throws FailureException {@code CREDENTIALS_INVALID} if its password is no longer valid,
     *     {@code AUTHENTICATION_UNAVAILABLE} if the token of a forwarded request has expired, or {@code NO_LEADER}
     *     while a restarted broker catches up
     */
    public Access of(RequestContext context) throws FailureException {
        Principal principal = context.principal();
        Enforcement enforcement = enforcement(principal);
        SecurityImage security = enforcement == Enforcement.ON || principal.credentialId() != 0 ? loaded() : current();
        requireCurrent(security, principal);
        // The client's own listener ends its requests when the token expires, but by a clock that may be behind.
        if (context.listener().equals(RequestContext.PEER_LISTENER)) {
            requireUnexpired(principal, wallClock);
        }
        return new Access(context, security, enforcement, settings.enforcement() != Enforcement.OFF, audit);
    }

    /**
     * Returns the party to which a request's use of shared resources counts. Never blocks.
     *
     * @param isAdministrative whether the request inspects or changes the cluster, rather than moves records
     */
    public Holder holder(Principal principal, String host, String listener, boolean isAdministrative) {
        boolean isAnonymous = principal.equals(Principal.ANONYMOUS);
        if (isAnonymous && host.isEmpty()) {
            return Holder.BROKER;
        }
        Holder holder = isAnonymous && !settings.isEnabled()
                ? Holder.ofAddress(host, listener)
                : Holder.of(principal.name(), host);
        boolean mayUseReserve = isAdministrative
                && (enforcement(principal) != Enforcement.ON
                        || current().allows(principal.name(), host, AclOperation.DESCRIBE, Resource.CLUSTER));
        return mayUseReserve ? holder.asAdministrator() : holder;
    }

    /** Returns {@link Access#metadataOwner} for a request that has been authorized. */
    public String metadataOwner(RequestContext context) {
        return new Access(context, current(), enforcement(context.principal()), /* isAudited= */ false, audit)
                .metadataOwner();
    }

    private Enforcement enforcement(Principal principal) {
        // Logging must neither fail a request nor check it against the outdated ACLs of a broker that is catching up.
        boolean isExempt = settings.superUsers().contains(principal.name())
                || (settings.enforcement() == Enforcement.LOG_ONLY && !isLoaded());
        return isExempt ? Enforcement.OFF : settings.enforcement();
    }

    /**
     * Returns the command with the condition that the principal's password is still valid when the controller decides
     * it. The controller's committed image lacks the changes that are ahead of the command in the log.
     */
    public static ControllerCommand onBehalfOf(Principal principal, ControllerCommand command) {
        return new ControllerCommand.Conditional(image -> requireCurrent(image.security(), principal), command);
    }

    public static void requireUnexpired(Principal principal, InstantSource wallClock) throws FailureException {
        if (principal.expiresAtMs() != Principal.NEVER && wallClock.millis() >= principal.expiresAtMs()) {
            // Retriable, since the client may have renewed a token that expired on the way.
            throw new FailureException(
                    ErrorReason.AUTHENTICATION_UNAVAILABLE,
                    "the token has expired by this broker's clock; retry with a new one");
        }
    }

    private static void requireCurrent(SecurityImage security, Principal principal) throws FailureException {
        if (!security.isCurrent(principal)) {
            throw new FailureException(
                    ErrorReason.CREDENTIALS_INVALID,
                    "user " + TopicName.quoted(principal.userName())
                            + " was deleted or has a new password; log in again");
        }
    }

    /**
     * Returns a user's credential for a SCRAM exchange, or null if there is none.
     *
     * @throws FailureException {@code NO_LEADER} while a restarted broker catches up
     */
    public @Nullable ScramCredential credential(String userName, ScramMechanism mechanism) throws FailureException {
        ScramUser user = loaded().user(userName);
        return user == null ? null : user.credential(mechanism);
    }

    /**
     * Returns the user's principal, or null if the name or the password is wrong. Takes milliseconds in every case, so
     * never call it on an event loop.
     *
     * @throws FailureException {@code NO_LEADER} while a restarted broker catches up
     */
    public @Nullable Principal verifyPassword(String userName, String password) throws FailureException {
        ScramUser user = loaded().user(userName);
        ScramCredential credential = user == null
                ? ScramCredential.unmatchable()
                : user.credentials().getFirst();
        return credential.matches(password) ? credential.principal(userName) : null;
    }

    /** Authorizes and starts one request. */
    public interface Handler<T> {
        CompletableFuture<T> handle(Access access) throws FailureException;
    }

    /** Runs the handler with the rights of {@link #of}. Whatever either of them throws fails the future. */
    public <T> CompletableFuture<T> serve(RequestContext context, Handler<T> handler) {
        return Futures.attempt(() -> handler.handle(of(context)));
    }

    /** Starts an operation if it is allowed, and otherwise returns a failed future. */
    public <T> CompletableFuture<T> ifAllowed(
            RequestContext context, AclOperation operation, Resource resource, Futures.Start<T> start) {
        return Futures.attempt(() -> {
            of(context).require(operation, resource);
            return start.start();
        });
    }

    /** Like {@link #ifAllowed}, for an administrative action that belongs in the audit log. */
    public <T> CompletableFuture<T> audited(
            RequestContext context, String action, AclOperation operation, Resource resource, Futures.Start<T> start) {
        return Futures.attempt(() -> {
            of(context).requireAndAudit(action, operation, resource);
            return start.start();
        });
    }

    /**
     * Repeats a check after every change of users or ACLs, until it fails or the watch is closed.
     *
     * @param granted the rights with which the check has passed
     * @param onRevoked called at most once, on any thread, and possibly before this method returns
     */
    public AccessWatch watch(Access granted, AccessWatch.Check check, Consumer<Failure> onRevoked) {
        AccessWatch watch = new AccessWatch(this, granted, check, onRevoked);
        if (granted.isRevocable()) {
            watches.add(watch);
            // A change since the request was authorized has missed this watch.
            watch.isRevoked();
        }
        return watch;
    }

    /** Returns whether the watch was open. */
    boolean unwatch(AccessWatch watch) {
        return watches.remove(watch);
    }

    SecurityImage current() {
        return metadata.image().security();
    }

    @Override
    public void onMetadataChange(MetadataDelta delta) {
        SecurityImage security = delta.image().security();
        if (security.isSameAs(watched)) {
            return;
        }
        watched = security;
        List<AccessWatch> open = new ArrayList<>(watches);
        if (!open.isEmpty()) {
            executor.execute(() -> open.forEach(AccessWatch::isRevoked));
        }
    }

    private SecurityImage loaded() throws FailureException {
        if (!isLoaded()) {
            throw Failures.noLeader("this broker is still loading users and ACLs")
                    .toException();
        }
        return current();
    }
}
