package io.murmur.spring.session;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.testsupport.EmbeddedMurmur;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.session.SessionInformation;
import org.springframework.security.web.authentication.session.ConcurrentSessionControlAuthenticationStrategy;
import org.springframework.session.Session;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;
import reactor.core.publisher.Flux;

/** Tests finding sessions by user. The repositories have a simulated clock. */
@Timeout(120)
class SessionIndexTest {

    private static final String CONTEXT = "SPRING_SECURITY_CONTEXT";
    private static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final Codec<Object> JAVA = Codec.javaSerialization(
            AllowedTypes.of(SessionIndexTest.class.getClassLoader()).withNames(List.of("*")));

    private static EmbeddedMurmur murmur;
    private static MurmurClient client;

    private final List<String> requests = new ArrayList<>();
    private Instant now = Instant.now();
    private MurmurSessionRepository sessions;
    private Cache<String, byte[]> entries;

    @BeforeAll
    static void start() {
        murmur = EmbeddedMurmur.start();
        client = MurmurClient.builder()
                .seed(murmur.address())
                .requestTimeout(Duration.ofSeconds(30))
                .build();
    }

    @BeforeEach
    void clearCache() {
        sessions = repository(JAVA, requests::add);
        entries = client.cache("sessions", Codec.string(), Codec.bytes());
        entries.clear();
    }

    @AfterAll
    static void stop() {
        client.close();
        murmur.close();
    }

    private MurmurSessionRepository repository(Codec<Object> codec, Consumer<String> beforeRequest) {
        InstantSource clock = () -> now;
        return new MurmurSessionRepository(new SessionStore(
                new SessionCache(
                        InterceptedClient.of(client, beforeRequest),
                        new SessionCache.Settings("sessions", "", null),
                        null),
                TIMEOUT,
                codec,
                UuidSessionIdGenerator.getInstance(),
                clock.withZone(ZoneOffset.UTC)));
    }

    private static SecurityContext context(String user) {
        return new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(user, null, List.of()));
    }

    private static Session logIn(MurmurSessionRepository repository, Session session, String user) {
        session.setAttribute(CONTEXT, context(user));
        repository.save(session);
        return session;
    }

    private String logIn(String user, Duration timeout) {
        Session session = sessions.createSession();
        session.setMaxInactiveInterval(timeout);
        return logIn(sessions, session, user).getId();
    }

    private Session find(String id) {
        return requireNonNull(sessions.findById(id));
    }

    private void touch(MurmurSessionRepository repository, String id) {
        Session session = requireNonNull(repository.findById(id));
        session.setLastAccessedTime(now);
        repository.save(session);
    }

    private Set<String> idsOf(String user) {
        return sessions.findByPrincipalName(user).keySet();
    }

    private List<String> keys(String prefix) {
        List<String> keys = new ArrayList<>();
        entries.keys().forEach(keys::add);
        return keys.stream().filter(key -> key.startsWith(prefix)).toList();
    }

    @Test
    void followsLoginNewIdOtherUserAndLogout() {
        String other = logIn("ada", TIMEOUT);
        Session session = sessions.createSession();
        sessions.save(session);
        assertThat(idsOf("ada")).containsOnly(other);

        logIn(sessions, session, "ada");
        assertThat(idsOf("ada")).containsOnly(other, session.getId());
        assertThat(sessions.findByIndexNameAndIndexValue("other", "ada")).isEmpty();
        assertThat(find(other).getAttributeNames()).containsOnly(CONTEXT);

        String newId = session.changeSessionId();
        assertThat(idsOf("ada")).containsOnly(other, newId);

        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "bob");
        sessions.save(session);
        assertThat(idsOf("ada")).containsOnly(other);
        assertThat(idsOf("bob")).containsOnly(newId);

        session.removeAttribute(PRINCIPAL_NAME_INDEX_NAME);
        session.removeAttribute(CONTEXT);
        sessions.save(session);
        sessions.deleteById(other);
        assertThat(keys("user:")).isEmpty();
    }

    @Test
    void keepsUnusualUserNamesApart() {
        List<String> users = List.of("ada", "Ada", "", "?", "\ud800", "{a} b\n", "x".repeat(100_000));
        List<String> ids = users.stream().map(user -> logIn(user, TIMEOUT)).toList();

        assertThat(users.stream().map(this::idsOf))
                .isEqualTo(ids.stream().map(Set::of).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT30M", "PT51M", "P7D", "P100D", "P3000D"})
    void findsSessionForAsLongAsItIsKeptAlive(Duration timeout) {
        String id = logIn("ada", timeout);
        for (int use = 0; use < 6; use++) {
            now = now.plus(timeout);
            assertThat(idsOf("ada")).containsOnly(id);
            touch(sessions, id);
        }

        now = now.plus(timeout).plusSeconds(61);
        assertThat(idsOf("ada")).isEmpty();
    }

    @Test
    void setExpiresSoonAfterAbandonedSession() {
        logIn("ada", TIMEOUT);

        assertThat(keys("user:").stream()
                        .map(key -> entries.ttl(key).remaining().orElseThrow()))
                .singleElement()
                .satisfies(ttl -> assertThat(ttl).isBetween(TIMEOUT, Duration.ofMinutes(96)));
    }

    @Test
    void requestsWriteIndexAtMostOnceAnHour() {
        String id = logIn("ada", TIMEOUT);
        requests.clear();
        for (int minute = 1; minute <= 60; minute++) {
            now = now.plusSeconds(60);
            touch(sessions, id);
            touch(sessions, id);
        }

        assertThat(requests).filteredOn("compareAndSet"::equals).hasSize(60);
        assertThat(requests).filteredOn("add"::equals).hasSize(1);
        assertThat(requests).doesNotContain("removeAll", "put");
    }

    private static final class Crash extends RuntimeException {}

    @ParameterizedTest
    @ValueSource(strings = {"PT30M", "PT-1S"})
    void crashBeforeAnyWriteLeavesExactResultsAndNoLastingEntries(Duration timeout) {
        int crashes = 0;
        while (crashesAfter(crashes, timeout)) {
            crashes++;
            for (String user : List.of("ada", "bob")) {
                assertThat(idsOf(user))
                        .as("%s after %d writes", user, crashes - 1)
                        .isEqualTo(scanSessionsOf(user));
            }
            keys("session:").forEach(entries::delete);
        }
        assertThat(crashes).isGreaterThanOrEqualTo(11);

        now = now.plus(Duration.ofHours(2));
        assertThat(Stream.of("ada", "bob").map(this::idsOf)).allMatch(Set::isEmpty);
        assertThat(keys("user:")).noneMatch(key -> entries.ttl(key).remaining().isEmpty());
    }

    private boolean crashesAfter(int writes, Duration timeout) {
        AtomicInteger remaining = new AtomicInteger(writes);
        MurmurSessionRepository instance = repository(JAVA, request -> {
            if (InterceptedClient.WRITES.contains(request) && remaining.getAndDecrement() <= 0) {
                throw new Crash();
            }
        });
        try {
            Session session = instance.createSession();
            session.setMaxInactiveInterval(timeout);
            logIn(instance, session, "ada").changeSessionId();
            logIn(instance, session, "bob");
            instance.deleteById(session.getId());
            return false;
        } catch (Crash e) {
            return true;
        }
    }

    private Set<String> scanSessionsOf(String user) {
        Set<String> ids = new HashSet<>();
        keys("session:").forEach(key -> ids.add(key.substring("session:".length())));
        ids.removeIf(id -> !context(user).equals(find(id).getAttribute(CONTEXT)));
        return ids;
    }

    /** Returns a repository that runs another request just before its first request with this name. */
    private MurmurSessionRepository interruptedAt(String name, Runnable otherRequest) {
        AtomicBoolean hasRun = new AtomicBoolean();
        return repository(JAVA, request -> {
            if (request.equals(name) && !hasRun.getAndSet(true)) {
                otherRequest.run();
            }
        });
    }

    @Test
    void lookupKeepsEntryOfSessionThatIsAboutToBeWritten() {
        MurmurSessionRepository slow =
                interruptedAt("put", () -> assertThat(idsOf("ada")).isEmpty());

        String id = logIn(slow, slow.createSession(), "ada").getId();

        assertThat(idsOf("ada")).containsOnly(id);
    }

    @Test
    void lateRemovalKeepsEntryOfLaterLoginBySameUser() {
        String id = logIn("ada", TIMEOUT);
        MurmurSessionRepository slow = interruptedAt("removeAll", () -> logIn(sessions, find(id), "ada"));

        logIn(slow, requireNonNull(slow.findById(id)), "bob");

        assertThat(idsOf("ada")).containsOnly(id);
        assertThat(idsOf("bob")).isEmpty();
    }

    @Test
    void requestThatExtendsSessionIndexesUserOfConcurrentLogin() {
        String id = logIn("ada", TIMEOUT);
        Session slow = find(id);
        logIn(sessions, find(id), "bob");

        slow.setMaxInactiveInterval(Duration.ofDays(2));
        sessions.save(slow);
        now = now.plus(Duration.ofDays(1));

        assertThat(idsOf("bob")).containsOnly(id);
        assertThat(idsOf("ada")).isEmpty();
    }

    @Test
    void instanceThatCannotDecodeLoginKeepsSessionIndexed() {
        MurmurSessionRepository other = repository(
                Codec.of(JAVA::encode, bytes -> {
                    throw new NoClassDefFoundError("the user's class");
                }),
                request -> {});
        String id = logIn("ada", TIMEOUT);
        for (int use = 0; use < 4; use++) {
            now = now.plus(TIMEOUT);
            touch(other, id);
        }
        String newId = requireNonNull(other.findById(id)).changeSessionId();

        assertThat(idsOf("ada")).containsOnly(newId);
        assertThat(other.findByPrincipalName("ada")).containsOnlyKeys(newId);
    }

    @Test
    void indexesUnindexedSessionOnFirstUse() {
        StoredSession old = new StoredSession(now, now, TIMEOUT, Map.of(CONTEXT, JAVA.encode(context("ada"))));
        entries.put("session:old", old.encode());
        assertThat(idsOf("ada")).isEmpty();
        touch(sessions, "old");
        assertThat(idsOf("ada")).containsOnly("old");

        StoredSession asBob = StoredSession.decode(entries.get("session:old").orElseThrow())
                .orElseThrow()
                .withAttributes(Map.of(CONTEXT, Optional.of(JAVA.encode(context("bob")))));
        entries.put("session:old", asBob.encode());
        assertThat(idsOf("ada")).isEmpty();

        entries.delete("session:old");
        entries.put("session:moved", asBob.encode());
        touch(sessions, "moved");
        assertThat(idsOf("bob")).containsOnly("moved");
        assertThat(keys("user:")).hasSize(1);
    }

    @Test
    void rejectsReservedAttributeName() {
        assertThatThrownBy(() -> sessions.createSession().setAttribute("io.murmur.session:index", "x"))
                .hasMessageContaining("is reserved");
    }

    @Test
    void springSecurityExpiresLeastRecentlyUsedSessionBeyondLimit() {
        logIn("ada", TIMEOUT);
        now = now.plusSeconds(1);
        String newer = logIn("ada", TIMEOUT);
        var registry = new SpringSessionBackedSessionRegistry<>(sessions);
        var control = new ConcurrentSessionControlAuthenticationStrategy(registry);
        control.setMaximumSessions(2);

        control.onAuthentication(
                requireNonNull(context("ada").getAuthentication()),
                new MockHttpServletRequest(),
                new MockHttpServletResponse());

        assertThat(registry.getAllSessions("ada", false))
                .extracting(SessionInformation::getSessionId)
                .containsOnly(newer);
    }

    @Test
    void findsAllSessionsOfConcurrentLogins() {
        assertFindsAll(400);
    }

    @Test
    @Tag("soak")
    @Timeout(600)
    void findsTenThousandSessionsOfOneUser() {
        assertFindsAll(10_000);
    }

    private void assertFindsAll(int count) {
        var reactive = new ReactiveMurmurSessionRepository(
                client, "sessions", TIMEOUT, JAVA, UuidSessionIdGenerator.getInstance());
        List<String> ids = requireNonNull(Flux.range(0, count)
                .flatMap(number -> reactive.createSession().flatMap(session -> {
                    session.setAttribute(ReactiveMurmurSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "robot");
                    return reactive.save(session).thenReturn(session.getId());
                }))
                .collectList()
                .block());
        Flux.fromIterable(ids.subList(0, 100)).flatMap(reactive::deleteById).blockLast();

        Set<String> expected = Set.copyOf(ids.subList(100, count));
        for (Set<String> found : List.of(
                idsOf("robot"),
                requireNonNull(reactive.findByPrincipalName("robot").block()).keySet())) {
            assertThat(found.size()).isEqualTo(expected.size());
            assertThat(found).allMatch(expected::contains);
        }
    }
}
