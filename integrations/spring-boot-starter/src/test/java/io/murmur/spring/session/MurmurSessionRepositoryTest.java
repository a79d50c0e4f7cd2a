package io.murmur.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.testsupport.EmbeddedMurmur;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;

/** Tests the repository and its auto-configuration. {@code ShopTest} uses sessions through HTTP. */
@Timeout(60)
class MurmurSessionRepositoryTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final Codec<Object> JAVA = Codec.javaSerialization(
            AllowedTypes.of(MurmurSessionRepositoryTest.class.getClassLoader()).withNames(List.of("*")));
    private static final Codec<Object> TEXT =
            Codec.of(value -> Codec.string().encode(value.toString()), Codec.string()::decode);

    private static EmbeddedMurmur murmur;
    private static MurmurClient client;

    private MurmurSessionRepository sessions;
    private Cache<String, byte[]> entries;
    private String id;
    private WebApplicationContextRunner application;

    @BeforeAll
    static void start() {
        murmur = EmbeddedMurmur.start();
        client = murmur.client();
    }

    @BeforeEach
    void createSession() {
        sessions = repository("sessions", JAVA);
        entries = client.cache("sessions", Codec.string(), Codec.bytes());
        id = create(sessions);

        application = new WebApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(MurmurAutoConfiguration.class, MurmurSessionAutoConfiguration.class))
                .withPropertyValues("spring.murmur.seeds=" + murmur.address(), "spring.murmur.timeout=20s");
    }

    @AfterAll
    static void stop() {
        client.close();
        murmur.close();
    }

    private static MurmurSessionRepository repository(String cache, Codec<Object> codec) {
        return new MurmurSessionRepository(client, cache, TIMEOUT, codec, UuidSessionIdGenerator.getInstance());
    }

    private static String create(MurmurSessionRepository repository) {
        Session session = repository.createSession();
        session.setAttribute("user", "ada");
        repository.save(session);
        return session.getId();
    }

    private Session find(String sessionId) {
        return Objects.requireNonNull(sessions.findById(sessionId));
    }

    private void save(Session session, String name, Object value) {
        session.setAttribute(name, value);
        sessions.save(session);
    }

    private ReadResult<byte[]> entry() {
        return entries.read("session:" + id);
    }

    @Test
    void mergesChangesOfConcurrentRequests() {
        Session first = find(id);
        Session second = find(id);
        first.removeAttribute("user");
        first.setMaxInactiveInterval(Duration.ofDays(2));
        first.setLastAccessedTime(first.getCreationTime().plusSeconds(5));

        save(first, "a", 1);
        save(second, "b", 2);
        save(second, "c", 3);

        assertThat(find(id).getAttributeNames()).containsOnly("a", "b", "c");
        assertThat(find(id).getMaxInactiveInterval()).hasDays(2);
        assertThat(find(id).getLastAccessedTime()).isEqualTo(first.getLastAccessedTime());
        assertThat(entry().expiresAt().orElseThrow()).isAfter(Instant.now().plus(Duration.ofDays(1)));
    }

    @Test
    void requestInFlightDoesNotUndoLogout() {
        Session slow = find(id);
        sessions.deleteById(id);

        save(slow, "a", 1);
        assertThat(sessions.findById(id)).isNull();

        slow.changeSessionId();
        save(slow, "b", 2);
        assertThat(sessions.findById(slow.getId())).isNull();
    }

    @Test
    void newIdKeepsEarlierChangesAndRevokesOldIdImmediately() {
        Session login = find(id);
        Session other = find(id);
        save(other, "before", 1);

        String newId = login.changeSessionId();
        save(other, "after", 2);
        assertThat(sessions.findById(id)).isNull();

        save(login, "role", "admin");
        assertThat(find(newId).getAttributeNames()).containsOnly("user", "before", "role");
    }

    @Test
    void writesUnchangedSessionOnlyAfterOnePercentOfTimeout() {
        var version = entry().version();
        Session session = find(id);
        session.removeAttribute("absent");
        session.setLastAccessedTime(session.getCreationTime().plusSeconds(17));
        save(session, "user", "ada");
        assertThat(entry().version()).isEqualTo(version);

        session.setLastAccessedTime(session.getCreationTime().plusSeconds(19));
        sessions.save(session);
        assertThat(find(id).getLastAccessedTime()).isEqualTo(session.getLastAccessedTime());
    }

    @Test
    void ttlFollowsTimeout() {
        Session session = find(id);
        assertThat(entry().expiresAt().orElseThrow())
                .isBetween(
                        session.getCreationTime().plus(TIMEOUT).plusSeconds(17),
                        Instant.now().plus(TIMEOUT).plusSeconds(19));

        session.setMaxInactiveInterval(Duration.ofSeconds(-1));
        sessions.save(session);
        assertThat(entry().expiresAt()).isEmpty();
        assertThat(sessions.findById(id)).isNotNull();

        session.setMaxInactiveInterval(Duration.ZERO);
        sessions.save(session);
        assertThat(sessions.findById(id)).isNull();
    }

    @Test
    void doesNotFindIdleSession() {
        Session session = sessions.createSession();
        session.setLastAccessedTime(Instant.now().minus(TIMEOUT).minusSeconds(19));
        sessions.save(session);

        assertThat(sessions.findById(session.getId())).isNull();
    }

    record Stranger() implements Serializable {}

    @ParameterizedTest
    @ValueSource(strings = {"java", "json"})
    void storesSecurityContextButNoClassOutsideAllowList(String serializer) {
        SecurityContext context = new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(
                "ada", null, AuthorityUtils.createAuthorityList("ROLE_ADMIN")));
        application
                .withPropertyValues("spring.murmur.session.serializer=" + serializer)
                .run(beans -> {
                    MurmurSessionRepository repository = beans.getBean(MurmurSessionRepository.class);
                    Session session = repository.createSession();
                    session.setAttribute("login", context);
                    repository.save(session);
                    Session loaded = Objects.requireNonNull(repository.findById(session.getId()));
                    assertThat(loaded.<SecurityContext>getAttribute("login")).isEqualTo(context);

                    session.setAttribute("other", new Stranger());
                    assertThatThrownBy(() -> repository.save(session))
                            .hasMessageContaining("spring.murmur.allowed-types");
                });
    }

    @Test
    void unreadableAttributeIsAbsentButPreservedForOtherInstances() {
        MurmurSessionRepository other = repository("sessions", TEXT);
        String shared = create(other);
        Session session = find(shared);
        assertThat(session.getAttributeNames()).isEmpty();

        save(session, "a", 1);
        assertThat(Objects.requireNonNull(other.findById(shared)).<String>getAttribute("user"))
                .isEqualTo("ada");

        save(session, "user", "bob");
        assertThat(find(shared).<String>getAttribute("user")).isEqualTo("bob");
    }

    @Test
    void malformedEntryIsNoSession() {
        Session loaded = find(id);
        byte[] valid = entry().value().orElseThrow();
        for (int length : new int[] {0, 10, valid.length - 1, valid.length + 6}) {
            entries.put("session:" + id, Arrays.copyOf(valid, length));
            save(loaded, "a", length);
            assertThat(sessions.findById(id)).isNull();
        }
    }

    @Test
    void forgedIdsFindAndDeleteNothing() {
        entries.put("other", entry().value().orElseThrow());
        for (String forged : List.of("", "other", "*", "{}", "\0\r\n", "\ud800", id + " ", "x".repeat(100_000))) {
            assertThat(sessions.findById(forged)).isNull();
            sessions.deleteById(forged);
        }
        assertThat(entries.get("other")).isPresent();
    }

    @Test
    void recreatesDroppedCacheWithoutEviction() {
        client.dropCache("sessions");

        assertThat(sessions.findById(id)).isNull();
        assertThat(sessions.findById(create(sessions))).isNotNull();
        assertThat(client.describeCache("sessions").orElseThrow().eviction()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "a=b, 1800",
        "server.servlet.session.timeout=90, 90",
        "server.servlet.session.timeout=0, -1",
        "server.servlet.session.timeout=90 spring.session.timeout=2m, 120"
    })
    void usesStandardTimeoutProperties(String properties, int seconds) {
        application.withPropertyValues(properties.split(" ")).run(context -> {
            Session session = context.getBean(MurmurSessionRepository.class).createSession();
            assertThat(session.getMaxInactiveInterval()).hasSeconds(seconds);
        });
    }

    @Test
    void usesStandardCookieProperties() {
        String[] properties = Stream.of("name=ID", "secure=true", "same-site=strict", "max-age=60", "path=/a")
                .map(property -> "server.servlet.session.cookie." + property)
                .toArray(String[]::new);
        application.withPropertyValues(properties).run(context -> {
            MockHttpServletResponse response = new MockHttpServletResponse();
            context.getBean(Filter.class)
                    .doFilter(
                            new MockHttpServletRequest(),
                            response,
                            (request, ignored) -> ((HttpServletRequest) request).getSession());
            assertThat(response.getHeader("Set-Cookie"))
                    .startsWith("ID=")
                    .contains("Secure", "HttpOnly", "SameSite=Strict", "Max-Age=60", "Path=/a");
        });
    }

    static class Customizations {
        @Bean
        Codec<Object> text() {
            return TEXT;
        }

        @Bean
        SessionIdGenerator ids() {
            return () -> "custom";
        }
    }

    @Test
    void usesConfiguredCacheCodecAndIds() {
        application
                .withUserConfiguration(Customizations.class)
                .withPropertyValues("spring.murmur.session.cache=sessions", "spring.murmur.session.serializer=text")
                .run(context -> create(context.getBean(MurmurSessionRepository.class)));

        Session session = Objects.requireNonNull(repository("sessions", TEXT).findById("custom"));
        assertThat(session.<String>getAttribute("user")).isEqualTo("ada");
    }

    @Test
    void keyPrefixSeparatesApplications() {
        application
                .withPropertyValues("spring.murmur.session.cache=prefixed", "spring.murmur.session.key-prefix=shop")
                .run(context -> {
                    MurmurSessionRepository shop = context.getBean(MurmurSessionRepository.class);
                    Session session = shop.createSession();
                    session.setAttribute(MurmurSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ada");
                    shop.save(session);

                    assertThat(shop.findByPrincipalName("ada")).containsOnlyKeys(session.getId());
                    assertThat(repository("prefixed", JAVA).findById(session.getId()))
                            .isNull();
                    assertThat(client.cache("prefixed", Codec.string(), Codec.bytes())
                                    .keys())
                            .hasSize(2)
                            .allMatch(key -> key.startsWith("shop:"));
                });
    }

    @Test
    void applicationsHaveTheirOwnLoginsInTheDefaultCache() {
        WebApplicationContextRunner shop = application.withPropertyValues("spring.application.name=shop");
        AtomicReference<String> id = new AtomicReference<>();
        shop.run(context -> {
            MurmurSessionRepository sessions = context.getBean(MurmurSessionRepository.class);
            Session session = sessions.createSession();
            sessions.save(session);
            id.set(session.getId());
        });

        shop.run(context -> assertThat(
                        context.getBean(MurmurSessionRepository.class).findById(id.get()))
                .isNotNull());
        application
                .withPropertyValues("spring.application.name=admin")
                .run(context -> assertThat(
                                context.getBean(MurmurSessionRepository.class).findById(id.get()))
                        .isNull());
    }

    @Test
    void startsWithoutClusterAndReportsFailuresInsteadOfLoggingUsersOut() {
        application
                .withPropertyValues("spring.murmur.seeds=127.0.0.1:1", "spring.murmur.client-timeout=50ms")
                .run(context -> {
                    MurmurSessionRepository unreachable = context.getBean(MurmurSessionRepository.class);
                    assertThatThrownBy(() -> unreachable.findById(id)).isInstanceOf(MurmurException.class);
                });
    }

    @Test
    void backsOff() {
        Stream.of(
                        application.withBean(
                                MapSessionRepository.class, () -> new MapSessionRepository(new HashMap<>())),
                        application.withPropertyValues("spring.murmur.session.enabled=false"),
                        application.withPropertyValues("spring.murmur.enabled=false"),
                        application.withClassLoader(new FilteredClassLoader("org.springframework.session")))
                .forEach(runner -> runner.run(context -> assertThat(context)
                        .doesNotHaveBean(MurmurSessionRepository.class)
                        .doesNotHaveBean(Filter.class)));
    }
}
