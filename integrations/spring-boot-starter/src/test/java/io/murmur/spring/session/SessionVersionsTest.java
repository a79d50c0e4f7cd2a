package io.murmur.spring.session;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.spring.ApplicationVersion;
import io.murmur.testsupport.EmbeddedMurmur;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.session.Session;
import org.springframework.session.UuidSessionIdGenerator;

/** Shares a session between two versions of an application, each with its own class loader. */
@Timeout(90)
@SuppressWarnings("NullAway")
class SessionVersionsTest {

    private static final String CONTEXT = "SPRING_SECURITY_CONTEXT";

    private static EmbeddedMurmur murmur;
    private static MurmurClient client;
    private static ApplicationVersion oldVersion;
    private static ApplicationVersion newVersion;

    private MurmurSessionRepository old;
    private MurmurSessionRepository current;
    private String id;

    @BeforeAll
    static void start(@TempDir Path folder) {
        murmur = EmbeddedMurmur.start();
        client = murmur.client();
        oldVersion = ApplicationVersion.withRecord(folder, "long count");
        newVersion = ApplicationVersion.compile(folder, """
                enum Gift { CARD }
                public record Product(long count, long cents) implements Serializable, java.util.function.Supplier<Object> {
                    public Object get() { return Gift.CARD; }
                }""");
    }

    @AfterAll
    static void stop() {
        client.close();
        murmur.close();
    }

    private void deploy(String serializer) {
        old = repository(oldVersion, serializer);
        current = repository(newVersion, serializer);
        Session session = old.createSession();
        old.save(session);
        id = session.getId();
    }

    private static MurmurSessionRepository repository(ApplicationVersion version, String serializer) {
        return new MurmurSessionRepository(
                client,
                "sessions",
                Duration.ofMinutes(30),
                version.serializers().get(serializer),
                UuidSessionIdGenerator.getInstance());
    }

    /** Returns an object whose class the old version lacks. */
    private static Object gift() {
        return ((Supplier<?>) newVersion.product(0, 0)).get();
    }

    private void request(MurmurSessionRepository instance, Consumer<Session> handler) {
        Session session = requireNonNull(instance.findById(id));
        handler.accept(session);
        instance.save(session);
        id = session.getId();
    }

    private String read(MurmurSessionRepository instance, String name) {
        return String.valueOf(requireNonNull(instance.findById(id)).<Object>getAttribute(name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "json"})
    void changeByOldVersionKeepsNewPropertiesUnlessAttributeWasRemoved(String serializer) {
        deploy(serializer);
        request(current, session -> session.setAttribute("item", newVersion.product(1, 99)));
        assertThat(read(old, "item")).isEqualTo("Product[count=1]");

        request(old, session -> session.setAttribute("item", oldVersion.product(2)));
        assertThat(read(current, "item")).isEqualTo("Product[count=2, cents=99]");

        request(old, session -> {
            session.removeAttribute("item");
            session.setAttribute("item", oldVersion.product(3));
        });
        assertThat(read(current, "item")).isEqualTo("Product[count=3, cents=0]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "json"})
    void settingValueThatWasReadWritesNothing(String serializer) {
        deploy(serializer);
        request(old, session -> session.setAttribute("old", oldVersion.product(1)));
        request(current, session -> session.setAttribute("new", newVersion.product(2, 99)));
        var entries = client.cache("sessions", Codec.string(), Codec.bytes());
        var version = entries.read("session:" + id).version();

        for (MurmurSessionRepository instance : List.of(old, current)) {
            request(
                    instance,
                    session -> List.of("old", "new", "absent")
                            .forEach(name -> session.setAttribute(name, session.getAttribute(name))));
        }

        assertThat(entries.read("session:" + id).version()).isEqualTo(version);
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "json"})
    void versionThatLacksClassGetsItsOwnValue(String serializer) {
        deploy(serializer);
        request(current, session -> session.setAttribute("cart", new ArrayList<>(List.of(gift()))));
        assertThat(requireNonNull(old.findById(id)).getAttributeNames()).isEmpty();

        request(old, session -> session.setAttribute("cart", "tea"));
        request(old, session -> {
            session.setAttribute("cart", session.getAttribute("cart") + ", milk");
            session.changeSessionId();
        });
        assertThat(requireNonNull(old.findById(id)).getAttributeNames()).containsOnly("cart");
        assertThat(read(old, "cart")).isEqualTo("tea, milk");
        assertThat(read(current, "cart")).isEqualTo("[CARD]");

        request(current, session -> session.removeAttribute("cart"));
        assertThat(List.of(read(old, "cart"), read(current, "cart"))).containsOnly("null");
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "json"})
    void removalReachesVersionWhoseValueCannotBeDecoded(String serializer) {
        deploy(serializer);
        request(current, session -> session.setAttribute("role", gift()));
        request(old, session -> session.removeAttribute("role"));
        assertThat(read(current, "role")).isEqualTo("null");

        request(current, session -> session.setAttribute("role", gift()));
        request(old, session -> session.setAttribute("role", "admin"));
        request(old, session -> {
            session.removeAttribute("role");
            session.setAttribute("role", "guest");
        });
        assertThat(List.of(read(old, "role"), read(current, "role"))).containsOnly("guest");
    }

    private void logIn(MurmurSessionRepository instance, Object principal) {
        SecurityContext context =
                new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(principal, null, List.of()));
        request(instance, session -> session.setAttribute(CONTEXT, context));
    }

    @Test
    void loginAndLogoutKeepNothingOfPreviousUser() {
        deploy("java");
        logIn(current, newVersion.product(1, 99));
        logIn(old, oldVersion.product(2));
        assertThat(read(current, CONTEXT)).contains("Product[count=2, cents=0]");

        logIn(current, gift());
        logIn(old, "ada");
        assertThat(read(current, CONTEXT)).contains("Principal=ada");

        logIn(current, gift());
        request(old, session -> session.removeAttribute(CONTEXT));
        assertThat(read(current, CONTEXT)).isEqualTo("null");
        assertThat(current.findByPrincipalName("CARD")).isEmpty();
    }
}
