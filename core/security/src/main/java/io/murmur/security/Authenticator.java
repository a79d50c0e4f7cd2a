package io.murmur.security;

import io.murmur.model.Units;
import io.murmur.protocol.WireCredentials;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Verifies passwords and tokens.
 *
 * <p>Password hashing is deliberately slow, and unauthenticated clients can trigger it. To prevent denial of service,
 * checks run on one dedicated thread with a bounded queue, and addresses with many failures are rate-limited. Recent
 * results are cached, so that mass reconnects and repeated wrong passwords need no hashing.
 *
 * <p>Thread-safe.
 */
public final class Authenticator implements AutoCloseable {

    /** Maximum number of queued password checks. Each takes about 0.5 s, and clients time out after 10 s. */
    private static final int MAX_CHECKS_WAITING = 16;

    /** Maximum number of callers that wait for one check of identical credentials. */
    private static final int MAX_WAITERS_PER_CHECK = 1024;

    /** How long a login waits for the cluster's users. */
    private static final int LOADING_TIMEOUT_SECONDS = 5;

    private static final int MAX_CACHED_CHECKS = 1024;
    private static final int MAX_ADDRESSES = 4096;

    /** Maximum number of pending checks per address, low enough that two addresses cannot fill the queue. */
    static final int MAX_IN_FLIGHT = 6;

    /** Maximum number of failed checks per address in one rate-limit window. */
    static final int MAX_FAILURES = 10;

    static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
    static final long FAILURE_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The result of an authentication attempt. */
    public sealed interface Verdict {
        /** Authentication succeeded. */
        record Authenticated(User user) implements Verdict {}

        /**
         * Authentication failed.
         *
         * @param reason the message for the client and the node's log
         * @param isPermanent whether a retry with the same credentials will also fail
         */
        record Refused(String reason, boolean isPermanent) implements Verdict {}
    }

    /** A failed check, which is valid until it expires or the user's password hash changes. */
    private record CachedFailure(SecretHash secret, long atNanos) {

        boolean isValid(SecretHash currentSecret, long nanos) {
            return secret.equals(currentSecret) && nanos - atNanos < FAILURE_TTL_NANOS;
        }
    }

    /** The rate-limiting state of one client address. */
    private static final class Attempts {
        private long windowStartNanos;
        private int failures;
        private int inFlight;
    }

    private static final Verdict WRONG = new Verdict.Refused("wrong user or password", true);
    private static final Verdict BUSY =
            new Verdict.Refused("busy: too many password checks are queued; try again", false);

    private static final Verdict LOADING = new Verdict.Refused(
            "this node is waiting for other nodes to confirm the cluster's users; try again", false);

    private final Supplier<Users> users;
    private final CompletableFuture<?> usersLoaded;
    private final LongSupplier nanoClock;
    private final ThreadPoolExecutor executor;
    private final SecretKeySpec fingerprintKey;

    /**
     * The matching hash by fingerprint. Entries do not expire, because another check would delay a new connection for
     * longer than many clients wait. All maps are guarded by {@code this}.
     */
    private final Map<String, SecretHash> successes = bounded(MAX_CACHED_CHECKS);

    /** Failed checks, cached separately so that an attacker cannot evict the successful ones. */
    private final Map<String, CachedFailure> failures = bounded(MAX_CACHED_CHECKS);

    private final Map<String, List<Consumer<Verdict>>> pendingChecks = new HashMap<>();
    private final Map<String, Attempts> addresses = bounded(MAX_ADDRESSES);

    /**
     * Creates an authenticator and its thread.
     *
     * @param usersLoaded completes when {@code users} includes the cluster's users
     */
    Authenticator(Supplier<Users> users, CompletableFuture<?> usersLoaded, LongSupplier nanoClock, String threadName) {
        this.users = users;
        this.usersLoaded = usersLoaded;
        this.nanoClock = nanoClock;
        this.executor = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(MAX_CHECKS_WAITING),
                new DefaultThreadFactory(threadName, true));
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        this.fingerprintKey = new SecretKeySpec(key, "HmacSHA256");
    }

    private static <V> Map<String, V> bounded(int maxSize) {
        return new LinkedHashMap<>(16, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<String, V> eldest) {
                return size() > maxSize;
            }
        };
    }

    /**
     * Authenticates a client. While the node starts, an unknown user waits for the cluster's users, because many
     * clients do not retry a rejected login.
     *
     * @param address the client's address, for rate limiting
     * @param callback called once, either inline or later on another thread
     */
    public void check(WireCredentials credentials, String address, Consumer<Verdict> callback) {
        if (!usersLoaded.isDone() && !isKnown(credentials)) {
            if (usersLoaded.getNumberOfDependents() >= MAX_WAITERS_PER_CHECK) {
                callback.accept(LOADING);
                return;
            }
            usersLoaded
                    .<Runnable>thenApply(ignored -> () -> check(credentials, address, callback))
                    .completeOnTimeout(() -> callback.accept(LOADING), LOADING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .thenAccept(Runnable::run);
            return;
        }
        switch (credentials) {
            case WireCredentials.Token token -> {
                User user = users.get().ofToken(token.token());
                callback.accept(
                        user == null ? new Verdict.Refused("unknown token", true) : new Verdict.Authenticated(user));
            }
            case WireCredentials.Password password -> {
                // Browsers and many Redis clients can send a token only as the password of a named user.
                User user = users.get().ofToken(password.password());
                Verdict verdict = user != null && user.name().equals(password.user())
                        ? new Verdict.Authenticated(user)
                        : resolveOrEnqueue(password, address, callback);
                if (verdict != null) {
                    callback.accept(verdict);
                }
            }
        }
    }

    private boolean isKnown(WireCredentials credentials) {
        return switch (credentials) {
            case WireCredentials.Token token -> users.get().ofToken(token.token()) != null;
            case WireCredentials.Password password -> users.get().named(password.user()) != null;
        };
    }

    /**
     * Applies the current users to an earlier verdict. Call it on a connection's event loop when the verdict
     * arrives, because a reload in between has skipped the connection, which had no user yet.
     */
    public Verdict revalidate(Verdict verdict) {
        if (!(verdict instanceof Verdict.Authenticated(User before))) {
            return verdict;
        }
        User current = users.get().named(before.name());
        return current != null && current.hasSameLogin(before) ? new Verdict.Authenticated(current) : WRONG;
    }

    /** Returns the result if no hashing is needed. Otherwise starts or joins an asynchronous check and returns null. */
    private @Nullable Verdict resolveOrEnqueue(
            WireCredentials.Password credentials, String address, Consumer<Verdict> callback) {
        String fingerprint = fingerprint(credentials);
        User user = users.get().named(credentials.user());
        SecretHash.OfPassword secret = secretOf(user);
        long now = nanoClock.getAsLong();
        synchronized (this) {
            if (user != null && secret.equals(successes.get(fingerprint))) {
                return new Verdict.Authenticated(user);
            }
            CachedFailure cachedFailure = failures.get(fingerprint);
            if (cachedFailure != null && cachedFailure.isValid(secret, now)) {
                return WRONG;
            }
            List<Consumer<Verdict>> waiters = pendingChecks.get(fingerprint);
            if (waiters != null) {
                return waiters.size() < MAX_WAITERS_PER_CHECK && waiters.add(callback) ? null : BUSY;
            }
            Attempts attempts = attempts(address, now);
            if (attempts.failures >= MAX_FAILURES) {
                return new Verdict.Refused(
                        "too many wrong passwords from " + address + "; try again in "
                                + Units.seconds(TimeUnit.NANOSECONDS.toSeconds(WINDOW_NANOS)),
                        false);
            }
            if (attempts.inFlight >= MAX_IN_FLIGHT) {
                return BUSY;
            }
            try {
                executor.execute(() -> check(credentials, fingerprint, secret, attempts));
            } catch (RejectedExecutionException e) {
                return BUSY;
            }
            attempts.inFlight++;
            pendingChecks.put(fingerprint, new ArrayList<>(List.of(callback)));
            return null;
        }
    }

    private Attempts attempts(String address, long now) {
        Attempts attempts = addresses.computeIfAbsent(address, fresh -> new Attempts());
        if (attempts.failures > 0 && now - attempts.windowStartNanos > WINDOW_NANOS) {
            attempts.failures = 0;
        }
        return attempts;
    }

    /** Returns the user's password hash, or a dummy hash if the user is unknown or has no password. */
    private SecretHash.OfPassword secretOf(@Nullable User user) {
        return user != null && user.secret() instanceof SecretHash.OfPassword hash
                ? hash
                : users.get().dummyHash();
    }

    private void check(
            WireCredentials.Password credentials, String fingerprint, SecretHash.OfPassword secret, Attempts attempts) {
        boolean matches = secret.matches(credentials.password());
        // Look up the user again, who may have been removed or given a new password during the check.
        User user = users.get().named(credentials.user());
        boolean isAuthenticated = matches && user != null && secret.equals(user.secret());
        List<Consumer<Verdict>> waiting;
        synchronized (this) {
            waiting = pendingChecks.remove(fingerprint);
            long now = nanoClock.getAsLong();
            attempts.inFlight--;
            if (!isAuthenticated && attempts.failures++ == 0) {
                attempts.windowStartNanos = now;
            }
            if (isAuthenticated) {
                successes.put(fingerprint, secret);
            } else if (!matches) {
                failures.put(fingerprint, new CachedFailure(secret, now));
            }
        }
        Verdict verdict = isAuthenticated && user != null ? new Verdict.Authenticated(user) : WRONG;
        if (waiting != null) {
            waiting.forEach(waiter -> waiter.accept(verdict));
        }
    }

    /** Returns an HMAC of the credentials, so that the caches do not store passwords. */
    private String fingerprint(WireCredentials.Password credentials) {
        try {
            Mac mac = Mac.getInstance(fingerprintKey.getAlgorithm());
            mac.init(fingerprintKey);
            mac.update(credentials.user().getBytes(StandardCharsets.UTF_8));
            // 0xFF never occurs in UTF-8, so it separates user and password unambiguously.
            mac.update((byte) 0xFF);
            return HexFormat.of().formatHex(mac.doFinal(credentials.password().getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support HmacSHA256", e);
        }
    }

    /** Stops the hashing thread. Callbacks of queued checks are never called. */
    @Override
    public void close() {
        executor.shutdownNow();
    }
}
