package io.murmur.examples.boot3;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.spring.session.MurmurSessionRepository;
import io.murmur.testsupport.EmbeddedMurmur;
import java.net.CookieManager;
import java.net.HttpCookie;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.session.Session;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.server.WebSession;

/** Tests the starter's caching, sessions and health indicator with Spring Boot 3.5. */
@Timeout(60)
@Tag("slow")
class GreetingsTest {

    private static final String EXPOSE_SESSIONS = "--management.endpoints.web.exposure.include=health,sessions";

    /** A WebFlux application. It has no stereotype annotation, so {@link Greetings} does not scan it. */
    @EnableAutoConfiguration
    static class Reactive {
        @Bean
        RouterFunction<ServerResponse> visits() {
            return RouterFunctions.route()
                    .GET(
                            "/visits",
                            request -> request.session()
                                    .doOnNext(WebSession::start)
                                    .then(ServerResponse.ok().build()))
                    .build();
        }
    }

    @Test
    void theStarterWorksWithSpringBoot3() throws Exception {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start();
                ConfigurableApplicationContext application = new SpringApplicationBuilder(Greetings.class)
                        .run(
                                "--spring.murmur.seeds=" + murmur.address(),
                                "--spring.murmur.timeout=10s",
                                "--server.port=0",
                                EXPOSE_SESSIONS,
                                "--server.servlet.session.cookie.name=ID",
                                "--spring.session.timeout=5m")) {
            Greetings greetings = application.getBean(Greetings.class);

            assertThat(greetings.greeting("Ada")).isEqualTo("Hello Ada, for the 1. time");
            assertThat(greetings.greeting("Ada")).isEqualTo("Hello Ada, for the 1. time");
            assertThat(application
                            .getBean(HealthEndpoint.class)
                            .healthForPath("murmur")
                            .getStatus())
                    .isEqualTo(Status.UP);
            String id = assertSessionsAreStoredInMurmur(application);
            assertThat(get(application, "/actuator/sessions?username=ada").body())
                    .contains(id);
            assertWebFluxSharesSessions(murmur, application, id);
        }
    }

    private static void assertWebFluxSharesSessions(
            EmbeddedMurmur murmur, ConfigurableApplicationContext servlet, String id) throws Exception {
        try (ConfigurableApplicationContext reactive = new SpringApplicationBuilder(Reactive.class)
                .web(WebApplicationType.REACTIVE)
                .run(
                        "--spring.murmur.seeds=" + murmur.address(),
                        "--spring.murmur.timeout=10s",
                        "--server.port=0",
                        EXPOSE_SESSIONS)) {
            assertThat(get(reactive, "/actuator/sessions?username=ada").body()).contains(id);

            String cookie =
                    get(reactive, "/visits").headers().firstValue("Set-Cookie").orElseThrow();
            assertThat(servlet.getBean(MurmurSessionRepository.class)
                            .findById(HttpCookie.parse(cookie).getFirst().getValue()))
                    .isNotNull();
        }
    }

    private static HttpRequest request(ConfigurableApplicationContext application, String path) {
        String port = application.getEnvironment().getProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .build();
    }

    private static HttpResponse<String> get(ConfigurableApplicationContext application, String path) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(request(application, path), HttpResponse.BodyHandlers.ofString());
        }
    }

    /** Returns the id of a session that belongs to the user "ada". */
    private static String assertSessionsAreStoredInMurmur(ConfigurableApplicationContext application) throws Exception {
        HttpRequest request = request(application, "/visits");
        CookieManager cookies = new CookieManager();
        try (HttpClient browser = HttpClient.newBuilder().cookieHandler(cookies).build()) {
            browser.send(request, HttpResponse.BodyHandlers.discarding());
            browser.send(request, HttpResponse.BodyHandlers.discarding());
        }
        HttpCookie cookie = cookies.getCookieStore().getCookies().getFirst();
        String id = new String(Base64.getDecoder().decode(cookie.getValue()), StandardCharsets.UTF_8);
        MurmurSessionRepository sessions = application.getBean(MurmurSessionRepository.class);
        Session session = Objects.requireNonNull(sessions.findById(id));

        assertThat(cookie.getName()).isEqualTo("ID");
        assertThat(session.<Integer>getAttribute("visits")).isEqualTo(2);
        assertThat(session.getMaxInactiveInterval()).hasMinutes(5);

        session.setAttribute(MurmurSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ada");
        sessions.save(session);
        return id;
    }
}
