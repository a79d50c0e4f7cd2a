package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.WireCredentials;
import io.murmur.security.Authenticator.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AuthenticatorTest {

    private static final Map<String, Set<Permission>> ALL = Map.of(User.ANY_CACHE, Set.of(Permission.ADMIN));
    private static final User ALICE = new User("alice", SecretHash.OfPassword.create("secret", 1000), ALL);
    private static final User ROBOT = new User("robot", SecretHash.OfToken.of("token"), ALL);

    private final AtomicLong nanos = new AtomicLong();
    private Users users = Users.of(List.of(ALICE, ROBOT));
    private final Authenticator authenticator =
            new Authenticator(() -> users, CompletableFuture.completedFuture(null), nanos::get, "test");
    private final BlockingQueue<Verdict> verdicts = new LinkedBlockingQueue<>();

    @AfterEach
    void close() {
        authenticator.close();
    }

    private Verdict verdict(WireCredentials credentials, String address) throws InterruptedException {
        authenticator.check(credentials, new RemoteChannel(address), verdicts::add);
        Verdict verdict = verdicts.poll(20, TimeUnit.SECONDS);
        if (verdict == null) {
            throw new AssertionError("no verdict");
        }
        return verdict;
    }

    private static WireCredentials alice(String password) {
        return new WireCredentials.Password("alice", password);
    }

    /** Blocks the password-hashing thread until the returned latch is released. */
    private CountDownLatch blockHashingThread() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Consumer<Verdict> slow = verdict -> {
            begun.countDown();
            try {
                end.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        authenticator.check(alice("occupying"), new RemoteChannel("10.0.0.9"), slow);
        begun.await();
        return end;
    }

    @Test
    void onlyUnknownUsersWaitForClusterUsers() {
        User local = new User("local", SecretHash.OfToken.of("1"), Map.of());
        User shared = new User("shared", SecretHash.OfToken.of("2"), Map.of());
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        List<Authenticator.Verdict> verdicts = new ArrayList<>();
        RemoteChannel channel = new RemoteChannel("host");
        users = Users.of(List.of(local));
        try (Authenticator starting = new Authenticator(() -> users, loaded, nanos::get, "test")) {
            starting.check(new WireCredentials.Token("2"), channel, verdicts::add);
            starting.check(new WireCredentials.Token("1"), channel, verdicts::add);
            users = Users.of(List.of(local, shared));
            loaded.complete(null);
            channel.advanceTimeBy(Authenticator.LOADING_POLL_MILLIS, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }
        assertThat(verdicts)
                .containsExactly(
                        new Authenticator.Verdict.Authenticated(local),
                        new Authenticator.Verdict.Authenticated(shared));
    }

    @Test
    void acceptsOnlyCorrectPasswordOrToken() throws Exception {
        assertThat(verdict(alice("secret"), "10.0.0.1")).isEqualTo(new Verdict.Authenticated(ALICE));
        assertThat(verdict(new WireCredentials.Token("token"), "10.0.0.1")).isEqualTo(new Verdict.Authenticated(ROBOT));
        assertThat(verdict(alice("other"), "10.0.0.1")).isInstanceOf(Verdict.Refused.class);
        assertThat(verdict(new WireCredentials.Token("other"), "10.0.0.1")).isInstanceOf(Verdict.Refused.class);
        assertThat(verdict(new WireCredentials.Password("robot", "token"), "10.0.0.1"))
                .isEqualTo(new Verdict.Authenticated(ROBOT));
        assertThat(verdict(new WireCredentials.Password("robot", "other"), "10.0.0.1"))
                .isInstanceOf(Verdict.Refused.class);
        assertThat(verdict(alice("token"), "10.0.0.1")).isInstanceOf(Verdict.Refused.class);
        assertThat(verdict(new WireCredentials.Password("nobody", ""), "10.0.0.1"))
                .isInstanceOf(Verdict.Refused.class);
    }

    @Test
    void dummyHashHasAsManyIterationsAsTheSlowestPassword() {
        User bob = new User("bob", SecretHash.OfPassword.create("secret", 2000), ALL);

        assertThat(Users.of(List.of(ALICE, bob, ROBOT)).dummyHash().iterations())
                .isEqualTo(2000);
        assertThat(Users.of(List.of(ROBOT)).dummyHash().iterations()).isEqualTo(600_000);
    }

    @Test
    void appliesReloadThatOvertakesAVerdict() throws Exception {
        Verdict earlier = verdict(alice("secret"), "10.0.0.1");

        User demoted = new User("alice", ALICE.secret(), Map.of(User.ANY_CACHE, Set.of(Permission.READ)));
        users = Users.of(List.of(demoted));
        assertThat(authenticator.revalidate(earlier)).isEqualTo(new Verdict.Authenticated(demoted));

        users = Users.of(List.of(new User("alice", SecretHash.OfPassword.create("changed", 1000), ALL)));
        assertThat(authenticator.revalidate(earlier)).isInstanceOf(Verdict.Refused.class);

        users = Users.of(List.of(ROBOT));
        assertThat(authenticator.revalidate(earlier)).isInstanceOf(Verdict.Refused.class);
    }

    @Test
    void neverHashesACorrectPasswordAgain() throws Exception {
        verdict(alice("secret"), "10.0.0.1");
        CountDownLatch occupied = blockHashingThread();

        assertThat(verdict(alice("secret"), "10.0.0.2")).isEqualTo(new Verdict.Authenticated(ALICE));

        nanos.addAndGet(TimeUnit.DAYS.toNanos(1));
        authenticator.check(alice("secret"), new RemoteChannel("10.0.0.1"), verdicts::add);
        assertThat(verdicts).containsExactly(new Verdict.Authenticated(ALICE));
        occupied.countDown();
    }

    @Test
    void rejectsCachedPasswordAfterChange() throws Exception {
        verdict(alice("secret"), "10.0.0.1");

        users = Users.of(List.of(new User("alice", SecretHash.OfPassword.create("changed", 1000), ALL)));

        assertThat(verdict(alice("secret"), "10.0.0.1")).isInstanceOf(Verdict.Refused.class);
    }

    @Test
    void rateLimitsFailuresPerAddress() throws Exception {
        verdict(alice("secret"), "10.0.0.1");
        for (int i = 0; i < Authenticator.MAX_FAILURES; i++) {
            assertThat(verdict(alice("guess " + i), "10.0.0.1"))
                    .isEqualTo(new Verdict.Refused("wrong user or password", true));
        }

        assertThat(verdict(alice("one more guess"), "10.0.0.1"))
                .isInstanceOfSatisfying(Verdict.Refused.class, refused -> {
                    assertThat(refused.reason()).contains("too many wrong passwords from 10.0.0.1");
                    assertThat(refused.isPermanent()).isFalse();
                });
        assertThat(verdict(alice("a guess"), "10.0.0.2"))
                .isEqualTo(new Verdict.Refused("wrong user or password", true));
        assertThat(verdict(alice("secret"), "10.0.0.1"))
                .as("a cached success bypasses the rate limit")
                .isEqualTo(new Verdict.Authenticated(ALICE));
        nanos.addAndGet(Authenticator.WINDOW_NANOS + 1);
        assertThat(verdict(alice("later"), "10.0.0.1")).isEqualTo(new Verdict.Refused("wrong user or password", true));
    }

    @Test
    void failuresOfOneUserDoNotLockOutAnotherAtTheSameAddress() throws Exception {
        for (int i = 0; i <= Authenticator.MAX_FAILURES; i++) {
            verdict(new WireCredentials.Password("stale", "guess " + i), "10.0.0.1");
        }

        assertThat(verdict(alice("secret"), "10.0.0.1")).isEqualTo(new Verdict.Authenticated(ALICE));
    }

    @Test
    void changingTheNameDoesNotEvadeTheRateLimit() throws Exception {
        for (int i = 0; i < Authenticator.MAX_FAILURES_PER_ADDRESS; i++) {
            verdict(new WireCredentials.Password("user" + i, "guess"), "10.0.0.1");
        }

        assertThat(verdict(new WireCredentials.Password("another", "guess"), "10.0.0.1")
                        .toString())
                .contains("too many wrong passwords");
    }

    @Test
    void onlyTokenSentAsPasswordOfDefaultWaitsForClusterUsers() throws Exception {
        User local = new User(Authenticator.DEFAULT_USER, ALICE.secret(), ALL);
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        RemoteChannel channel = new RemoteChannel("host");
        users = Users.of(List.of(local));
        try (Authenticator starting = new Authenticator(() -> users, loaded, nanos::get, "test")) {
            starting.check(new WireCredentials.Password(local.name(), "token"), channel, verdicts::add);
            starting.check(
                    new WireCredentials.Password(local.name(), "secret"), new RemoteChannel("other"), verdicts::add);
            assertThat(verdicts.take()).isEqualTo(new Verdict.Authenticated(local));
            while (FairQueue.isWaiting(channel)) {
                Thread.onSpinWait();
            }
            users = Users.of(List.of(local, ROBOT));
            loaded.complete(null);
            channel.advanceTimeBy(Authenticator.LOADING_POLL_MILLIS, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }

        assertThat(verdicts).containsExactly(new Verdict.Authenticated(ROBOT));
    }

    @Test
    void doesNotRateLimitSuccessfulLogins() throws Exception {
        List<User> many = new ArrayList<>();
        for (int i = 0; i < 2 * Authenticator.MAX_FAILURES; i++) {
            many.add(new User("user" + i, SecretHash.OfPassword.create("secret" + i, 1000), ALL));
        }
        users = Users.of(many);

        for (int i = 0; i < many.size(); i++) {
            assertThat(verdict(new WireCredentials.Password("user" + i, "secret" + i), "10.0.0.1"))
                    .isEqualTo(new Verdict.Authenticated(many.get(i)));
        }
    }

    @Test
    void coalescesChecksOfIdenticalCredentials() throws Exception {
        CountDownLatch occupied = blockHashingThread();
        for (int i = 0; i < 2_000; i++) {
            authenticator.check(alice("secret"), new RemoteChannel("10.0.0.1"), verdicts::add);
        }
        assertThat(verdicts).isEmpty();

        occupied.countDown();

        for (int i = 0; i < 2_000; i++) {
            assertThat(verdicts.poll(20, TimeUnit.SECONDS)).isEqualTo(new Verdict.Authenticated(ALICE));
        }
    }

    @Test
    void rejectsUserRemovedDuringCheck() throws Exception {
        CountDownLatch occupied = blockHashingThread();
        authenticator.check(alice("secret"), new RemoteChannel("10.0.0.1"), verdicts::add);

        users = Users.of(List.of(ROBOT));
        occupied.countDown();

        assertThat(verdicts.poll(20, TimeUnit.SECONDS)).isInstanceOf(Verdict.Refused.class);
    }

    @Test
    void usersFromOneAddressWaitForTheirChecks() throws Exception {
        List<User> many = new ArrayList<>();
        for (int i = 0; i < 2 * Authenticator.MAX_FAILURES; i++) {
            many.add(new User("user" + i, SecretHash.OfPassword.create("secret" + i, 1000), ALL));
        }
        users = Users.of(many);
        CountDownLatch occupied = blockHashingThread();

        for (int i = 0; i < many.size(); i++) {
            authenticator.check(
                    new WireCredentials.Password("user" + i, "secret" + i),
                    new RemoteChannel("10.0.0.1"),
                    verdicts::add);
        }

        assertThat(verdicts).isEmpty();
        occupied.countDown();
        for (int i = 0; i < many.size(); i++) {
            assertThat(verdicts.take()).isInstanceOf(Verdict.Authenticated.class);
        }
    }

    @Test
    void cachesFailedCheckUntilPasswordChanges() throws Exception {
        for (int i = 0; i < 2 * Authenticator.MAX_FAILURES; i++) {
            assertThat(verdict(alice("changed"), "10.0.0.1"))
                    .as("a repeated password does not count towards the rate limit")
                    .isEqualTo(new Verdict.Refused("wrong user or password", true));
        }
        CountDownLatch occupied = blockHashingThread();
        assertThat(verdict(alice("changed"), "10.0.0.2")).isInstanceOf(Verdict.Refused.class);

        User changed = new User("alice", SecretHash.OfPassword.create("changed", 1000), ALL);
        users = Users.of(List.of(changed));
        occupied.countDown();

        assertThat(verdict(alice("changed"), "10.0.0.1")).isEqualTo(new Verdict.Authenticated(changed));
    }

    @Test
    void guessesHardlyDelayAnotherAddressAndAreRateLimitedWhileQueued() throws Exception {
        CountDownLatch occupied = blockHashingThread();
        for (int i = 0; i < 100; i++) {
            authenticator.check(alice("guess " + i), new RemoteChannel("attacker"), verdicts::add);
            if (i == 50) {
                authenticator.check(alice("secret"), new RemoteChannel("other"), verdicts::add);
            }
        }
        occupied.countDown();

        List<Verdict> all = new ArrayList<>();
        while (all.size() < 101) {
            all.add(verdicts.take());
        }
        assertThat(all.subList(0, 3)).contains(new Verdict.Authenticated(ALICE));
        assertThat(all)
                .filteredOn(new Verdict.Refused("wrong user or password", true)::equals)
                .hasSize(Authenticator.MAX_FAILURES);
    }

    @Test
    void answersEachLoginOfAClosedConnectionWithoutQueueingThemAll() throws Exception {
        CountDownLatch occupied = blockHashingThread();
        for (int i = 0; i < 1_000; i++) {
            RemoteChannel channel = new RemoteChannel("10.0.0." + i);
            authenticator.check(alice("guess " + i), channel, verdicts::add);
            channel.close();
        }

        assertThat(verdicts).hasSizeGreaterThan(980);
        occupied.countDown();
        for (int i = 0; i < 1_000; i++) {
            assertThat(verdicts.take()).isInstanceOf(Verdict.Refused.class);
        }
    }
}
