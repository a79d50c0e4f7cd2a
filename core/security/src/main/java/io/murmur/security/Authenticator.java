package io.murmur.security;

import io.murmur.protocol.WireCredentials;
import io.murmur.transport.Addresses;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
 * checks take turns in a {@link FairQueue}, and the failures of each address and user are rate-limited. Recent
 * results are cached, so that mass reconnects and repeated wrong passwords need no hashing.
 *
 * <p>Thread-safe.
 */
public final class Authenticator implements AutoCloseable {

    /** Redis' user for {@code AUTH} without a name. */
    public static final String DEFAULT_USER = "default";

    /** How often and how many times a login checks whether the cluster's users have arrived. */
    static final int LOADING_POLL_MILLIS = 200;

    private static final int MAX_LOADING_POLLS = 25;

    /** More than the passwords that a cluster can store. */
    private static final int MAX_CACHED_CHECKS = 4096;

    private static final int MAX_ADDRESSES = 4096;

    /** Maximum number of failed checks per address and user in one rate-limit window. */
    static final int MAX_FAILURES = 10;

    /** The same for all users together, so that changing the name does not evade the limit. */
    static final int MAX_FAILURES_PER_ADDRESS = 2 * MAX_FAILURES;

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

    /** A failed check, which is valid until it expires or the user's password hashes change. */
    private record CachedFailure(List<SecretHash.OfPassword> hashes, long atNanos) {

        boolean isValid(List<SecretHash.OfPassword> current, long nanos) {
            return hashes.equals(current) && nanos - atNanos < FAILURE_TTL_NANOS;
        }
    }

    /** The failed checks in a rate-limit window. */
    private record Window(long startNanos, int failures) {}

    private static final Verdict WRONG = new Verdict.Refused("wrong user or password", true);
    private static final Verdict CLOSED = new Verdict.Refused("the connection closed before its password check", false);
    private static final Verdict LOADING = new Verdict.Refused(
            "this node is waiting for other nodes to confirm the cluster's users; try again", false);

    private final Supplier<Users> users;
    private final CompletableFuture<?> usersLoaded;
    private final LongSupplier nanoClock;
    private final FairQueue queue;
    private final SecretKeySpec fingerprintKey;

    /**
     * The matching hash by fingerprint. Entries do not expire, because another check would delay a new connection for
     * longer than many clients wait. All maps are guarded by {@code this}.
     */
    private final Map<String, SecretHash> successes = bounded(MAX_CACHED_CHECKS);

    /** Failed checks, cached separately so that an attacker cannot evict the successful ones. */
    private final Map<String, CachedFailure> failures = bounded(MAX_CACHED_CHECKS);

    /** The current window of each address and user, and of each address alone. */
    private final Map<String, Window> addresses = bounded(MAX_ADDRESSES);

    /**
     * Creates an authenticator and its thread.
     *
     * @param usersLoaded completes when {@code users} includes the cluster's users
     */
    Authenticator(Supplier<Users> users, CompletableFuture<?> usersLoaded, LongSupplier nanoClock, String threadName) {
        this.users = users;
        this.usersLoaded = usersLoaded;
        this.nanoClock = nanoClock;
        this.queue = new FairQueue(threadName);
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
     * @param channel the client's connection, which may have one check at a time
     * @param callback called once, either inline or later on another thread; must not block
     */
    public void check(WireCredentials credentials, Channel channel, Consumer<Verdict> callback) {
        check(credentials, channel, callback, MAX_LOADING_POLLS);
    }

    private void check(WireCredentials credentials, Channel channel, Consumer<Verdict> callback, int pollsLeft) {
        boolean isLoading = !usersLoaded.isDone();
        WireCredentials.Password password = credentials instanceof WireCredentials.Password given ? given : null;
        String name = password == null ? DEFAULT_USER : password.user();
        // Browsers and many Redis clients can send a token only as a password.
        User owner = users.get()
                .ofToken(password == null ? ((WireCredentials.Token) credentials).token() : password.password());
        boolean isKnownName = password != null && users.get().named(name) != null;
        Runnable poll = () -> channel.eventLoop()
                .schedule(
                        () -> check(credentials, channel, callback, pollsLeft - 1),
                        LOADING_POLL_MILLIS,
                        TimeUnit.MILLISECONDS);
        if (owner != null && (name.equals(owner.name()) || name.equals(DEFAULT_USER))) {
            callback.accept(new Verdict.Authenticated(owner));
        } else if (isLoading && !isKnownName && (pollsLeft == 0 || !channel.isActive())) {
            callback.accept(LOADING);
        } else if (isLoading && !isKnownName) {
            poll.run();
        } else if (password == null || (name.equals(DEFAULT_USER) && !isKnownName)) {
            callback.accept(new Verdict.Refused("unknown token", true));
        } else {
            // A wrong password of the user default may be the token of a user that has yet to arrive.
            boolean mayBeToken = isLoading && pollsLeft > 0 && name.equals(DEFAULT_USER);
            Consumer<Verdict> onVerdict = verdict -> {
                if (mayBeToken && verdict instanceof Verdict.Refused) {
                    poll.run();
                } else {
                    callback.accept(verdict);
                }
            };
            new PasswordCheck(password, channel, onVerdict).start();
        }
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

    /** Returns whether a host has sent a wrong password in its current rate-limit window. */
    public synchronized boolean hasRecentFailure(String host) {
        Window last = addresses.get(host);
        return last != null && nanoClock.getAsLong() - last.startNanos() <= WINDOW_NANOS;
    }

    /** One connection's login with a password. */
    private final class PasswordCheck implements FairQueue.Task {

        private final WireCredentials.Password credentials;
        private final Channel channel;
        private final Consumer<Verdict> callback;
        private final String fingerprint;
        private final String address;

        PasswordCheck(WireCredentials.Password credentials, Channel channel, Consumer<Verdict> callback) {
            this.credentials = credentials;
            this.channel = channel;
            this.callback = callback;
            this.fingerprint = fingerprint(credentials);
            this.address = Addresses.host(channel);
        }

        void start() {
            if (!finish(verdictWithoutHashing())) {
                queue.add(channel, this, false);
            }
        }

        @Override
        public boolean tryFinish() {
            Verdict verdict = verdictWithoutHashing();
            return finish(verdict == null && !channel.isActive() ? CLOSED : verdict);
        }

        private boolean finish(@Nullable Verdict verdict) {
            if (verdict != null) {
                callback.accept(verdict);
            }
            return verdict != null;
        }

        private @Nullable Verdict verdictWithoutHashing() {
            User user = users.get().named(credentials.user());
            List<SecretHash.OfPassword> hashes = hashesOf(user);
            long now = nanoClock.getAsLong();
            synchronized (Authenticator.this) {
                SecretHash match = successes.get(fingerprint);
                if (user != null && match != null && user.secrets().contains(match)) {
                    return new Verdict.Authenticated(user);
                }
                CachedFailure failure = failures.get(fingerprint);
                if (failure != null && failure.isValid(hashes, now)) {
                    return WRONG;
                }
                return window(rateLimitKey(), now).failures() < MAX_FAILURES
                                && window(address, now).failures() < MAX_FAILURES_PER_ADDRESS
                        ? null
                        : new Verdict.Refused(
                                "too many wrong passwords from " + address + "; try again in "
                                        + TimeUnit.NANOSECONDS.toSeconds(WINDOW_NANOS) + " s",
                                false);
            }
        }

        /** Includes the user, because the clients of many applications may share an address. */
        private String rateLimitKey() {
            return address + " " + credentials.user().hashCode();
        }

        private Window window(String key, long now) {
            Window last = addresses.get(key);
            return last == null || now - last.startNanos() > WINDOW_NANOS ? new Window(now, 0) : last;
        }

        /** Hashes until the result is cached, which takes another round if the user's passwords change meanwhile. */
        @Override
        public void run() {
            while (!finish(verdictWithoutHashing())) {
                List<SecretHash.OfPassword> hashes = hashesOf(users.get().named(credentials.user()));
                Optional<SecretHash.OfPassword> match = hashes.stream()
                        .filter(hash -> hash.matches(credentials.password()))
                        .findFirst();
                long now = nanoClock.getAsLong();
                synchronized (Authenticator.this) {
                    if (match.isPresent()) {
                        successes.put(fingerprint, match.get());
                    } else {
                        failures.put(fingerprint, new CachedFailure(hashes, now));
                        for (String key : List.of(address, rateLimitKey())) {
                            Window window = window(key, now);
                            addresses.put(key, new Window(window.startNanos(), window.failures() + 1));
                        }
                    }
                }
            }
            // The result also answers all waiting logins with the same credentials.
            queue.prune();
        }
    }

    /** Returns the user's password hashes, or a dummy hash if the user is unknown or has no password. */
    private List<SecretHash.OfPassword> hashesOf(@Nullable User user) {
        return user == null || user.passwords().isEmpty() ? List.of(users.get().dummyHash()) : user.passwords();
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
        queue.close();
    }
}
