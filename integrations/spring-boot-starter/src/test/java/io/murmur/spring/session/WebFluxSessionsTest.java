package io.murmur.spring.session;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.net.FreePorts;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.spring.MurmurProperties;
import io.murmur.spring.serializer.Serializers;
import io.murmur.testsupport.EmbeddedMurmur;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.reactive.EnableWebFluxSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.authentication.SessionLimit;
import org.springframework.session.ReactiveMapSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.security.SpringSessionBackedReactiveSessionRegistry;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.WebSession;
import org.springframework.web.server.session.DefaultWebSessionManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Runs a WebFlux application with Spring Security on Netty, against three nodes. */
@Timeout(120)
@Tag("slow")
class WebFluxSessionsTest {

    private static final Set<String> BLOCKING_CALLS = ConcurrentHashMap.newKeySet();
    private static final Set<String> HANDLER_THREADS = ConcurrentHashMap.newKeySet();

    private static List<EmbeddedMurmur> nodes;
    private static MurmurClient client;
    private static ConfigurableApplicationContext application;
    private static ReactiveMurmurSessionRepository sessions;
    private static HttpClient http;

    @RestController
    @EnableWebFluxSecurity
    @EnableAutoConfiguration
    static class Application {
        @Bean
        MurmurClient client() {
            return InterceptedClient.of(client, method -> {
                if (Schedulers.isInNonBlockingThread()) {
                    BLOCKING_CALLS.add(method);
                }
            });
        }

        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity security, ReactiveMurmurSessionRepository repository) {
            return security.csrf(csrf -> csrf.disable())
                    .authenticationManager(login -> Mono.just(
                            UsernamePasswordAuthenticationToken.authenticated(login.getName(), null, List.of())))
                    .formLogin(form -> {})
                    .sessionManagement(management -> management.concurrentSessions(control -> control.maximumSessions(
                                    SessionLimit.of(2))
                            .sessionRegistry(new SpringSessionBackedReactiveSessionRegistry<>(repository, repository))))
                    .build();
        }

        @GetMapping("/add/{name}")
        void add(WebSession session, @PathVariable("name") String name) {
            HANDLER_THREADS.add(Thread.currentThread().getName());
            session.getAttributes().put(name, true);
        }

        @GetMapping("/names")
        String names(WebSession session) {
            return session.getAttributes().keySet().stream().sorted().collect(Collectors.joining(" "));
        }

        @GetMapping("/invalidate")
        Mono<Void> invalidate(WebSession session) {
            return session.invalidate();
        }
    }

    @BeforeAll
    static void start() {
        List<String> ports = Stream.generate(FreePorts::reserve)
                .limit(3)
                .map(String::valueOf)
                .toList();
        String seeds = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        // The nodes start concurrently, because each waits for the others.
        List<CompletableFuture<EmbeddedMurmur>> starting = ports.stream()
                .map(port -> CompletableFuture.supplyAsync(
                        () -> EmbeddedMurmur.start(Map.of("name", "node-" + port, "port", port, "seeds", seeds)),
                        task -> new Thread(task).start()))
                .toList();
        nodes = starting.stream().map(CompletableFuture::join).toList();
        client = MurmurClient.builder()
                .seed(nodes.getLast().address())
                .requestTimeout(Duration.ofSeconds(30))
                .build();
        application = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.REACTIVE)
                .bannerMode(Banner.Mode.OFF)
                .run(
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--spring.murmur.session.key-prefix=",
                        "--server.shutdown=immediate",
                        "--server.reactive.session.cookie.name=ID",
                        "--server.reactive.session.timeout=10m");
        sessions = application.getBean(ReactiveMurmurSessionRepository.class);
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    }

    @AfterEach
    void blocksNoEventLoop() {
        assertThat(BLOCKING_CALLS).isEmpty();
        assertThat(HANDLER_THREADS).noneMatch(name -> name.contains("murmur"));
    }

    @AfterAll
    static void stop() {
        http.close();
        application.close();
        nodes.forEach(EmbeddedMurmur::close);
    }

    private static HttpRequest.Builder request(String id, String path) {
        String port = application.getEnvironment().getProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Cookie", "ID=" + id);
    }

    private static CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static String names(String id) {
        return send(request(id, "/names")).join().body();
    }

    private static String newId(HttpRequest.Builder request) {
        String cookie = send(request).join().headers().firstValue("Set-Cookie").orElseThrow();
        assertThat(cookie).startsWith("ID=");
        return cookie.substring("ID=".length(), cookie.indexOf(';'));
    }

    private static String startSession() {
        return newId(request("unknown", "/add/cart"));
    }

    private static String logIn(String id, String user) {
        return newId(request(id, "/login")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString("username=" + user + "&password=x")));
    }

    private static Set<String> idsOf(String user) {
        return requireNonNull(sessions.findByPrincipalName(user).block()).keySet();
    }

    @Test
    void loginChangesIdAndInvalidationEndsSession() {
        String anonymous = startSession();
        String id = logIn(anonymous, "ada");

        assertThat(names(anonymous)).isEmpty();
        assertThat(names(id)).isEqualTo("SPRING_SECURITY_CONTEXT cart");
        assertThat(idsOf("ada")).containsOnly(id);

        send(request(id, "/invalidate")).join();
        assertThat(names(id)).isEmpty();
        assertThat(idsOf("ada")).isEmpty();
    }

    @Test
    void logoutRemovesSessionFromIndex() {
        String id = logIn(startSession(), "bob");

        String anonymous = newId(request(id, "/logout").POST(HttpRequest.BodyPublishers.noBody()));

        assertThat(names(anonymous)).isEqualTo("cart");
        assertThat(idsOf("bob")).isEmpty();
    }

    @Test
    void springSecurityLimitsSessionsOfUser() {
        List<String> ids =
                Stream.generate(() -> logIn("unknown", "eve")).limit(3).toList();

        assertThat(idsOf("eve")).hasSize(2).contains(ids.getLast());
        assertThat(ids).filteredOn(id -> names(id).isEmpty()).hasSize(1);
    }

    @Test
    void idleSessionExpires() {
        Session session = requireNonNull(sessions.createSession().block());
        assertThat(session.getMaxInactiveInterval()).hasMinutes(10);
        session.setAttribute("cart", true);
        session.setLastAccessedTime(Instant.now().minus(Duration.ofMinutes(11)));
        sessions.save(session).block();

        assertThat(names(session.getId())).isEmpty();
    }

    @Test
    void keepsConcurrentChangesAndLoginsWhileNodeStops() {
        String id = logIn(startSession(), "joe");
        List<String> added = IntStream.range(0, 20).mapToObj(i -> "item" + i).toList();

        List<CompletableFuture<HttpResponse<String>>> responses =
                added.stream().map(name -> send(request(id, "/add/" + name))).toList();
        nodes.getFirst().close();

        assertThat(responses)
                .extracting(response -> response.join().statusCode())
                .containsOnly(200);
        assertThat(names(id).split(" ")).containsAll(added);
        String second = logIn("unknown", "joe");
        assertThat(idsOf("joe")).containsOnly(id, second);
    }

    @Test
    void sharesSessionsWithServletRepository() {
        String id = logIn(startSession(), "sam");
        MurmurSessionRepository servlet = new MurmurSessionRepository(
                client,
                "spring-sessions",
                Duration.ofMinutes(1),
                SessionSettings.codec(new MurmurProperties(), application.getBean(Serializers.class)),
                UuidSessionIdGenerator.getInstance());

        Session session = requireNonNull(servlet.findByPrincipalName("sam").get(id));
        session.removeAttribute("cart");
        servlet.save(session);

        assertThat(names(id)).isEqualTo("SPRING_SECURITY_CONTEXT");
    }

    @Test
    void savesThatOverlapOrAreCancelledApplyInOrder() {
        String id = startSession();
        Session session = requireNonNull(sessions.findById(id).block());

        session.changeSessionId();
        session.setAttribute("cart", false);
        sessions.save(session).subscribe().dispose();
        session.setAttribute("cart", true);
        sessions.save(session).block();

        assertThat(sessions.findById(id).block()).isNull();
        assertThat(requireNonNull(sessions.findById(session.getId()).block()).<Boolean>getAttribute("cart"))
                .isTrue();
    }

    private static ReactiveMurmurSessionRepository repository(MurmurClient client) {
        return new ReactiveMurmurSessionRepository(
                client,
                "other",
                Duration.ofMinutes(1),
                Codec.javaSerialization(AllowedTypes.of(WebFluxSessionsTest.class.getClassLoader())
                        .withNames(List.of("*"))),
                UuidSessionIdGenerator.getInstance());
    }

    @Test
    void recreatesDroppedCacheOnThreadThatMayBlock() {
        ReactiveMurmurSessionRepository other = repository(application.getBean(MurmurClient.class));
        client.dropCache("other");

        assertThat(other.findById("a").subscribeOn(Schedulers.parallel()).block())
                .isNull();
        assertThat(client.describeCache("other")).isPresent();
    }

    @Test
    void reportsUnreachableClusterInsteadOfLoggingUsersOut() {
        try (MurmurClient unreachable = MurmurClient.builder()
                .seed("127.0.0.1:1")
                .requestTimeout(Duration.ofMillis(20))
                .connectInBackground()
                .build()) {
            ReactiveMurmurSessionRepository other = repository(unreachable);
            for (Mono<?> operation : List.of(
                    other.findById("a"),
                    other.findByPrincipalName("ada"),
                    other.deleteById("a"),
                    other.createSession().flatMap(other::save))) {
                assertThatThrownBy(operation::block).isInstanceOf(MurmurException.class);
            }
        }
    }

    @Test
    void backsOff() {
        var runner = new ReactiveWebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        MurmurAutoConfiguration.class, ReactiveMurmurSessionAutoConfiguration.class))
                .withPropertyValues("spring.murmur.seeds=" + nodes.getLast().address());
        Stream.of(
                        runner.withBean(
                                ReactiveMapSessionRepository.class,
                                () -> new ReactiveMapSessionRepository(new ConcurrentHashMap<>())),
                        runner.withBean("webSessionManager", DefaultWebSessionManager.class),
                        runner.withPropertyValues("spring.murmur.session.enabled=false"),
                        runner.withClassLoader(new FilteredClassLoader("org.springframework.session")))
                .forEach(other -> other.run(
                        context -> assertThat(context).doesNotHaveBean(ReactiveMurmurSessionRepository.class)));
    }
}
