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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.session.Session;

/** Tests the starter's caching, sessions and health indicator with Spring Boot 3.5. */
@Timeout(60)
class GreetingsTest {

    @Test
    void theStarterWorksWithSpringBoot3() throws Exception {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start();
                ConfigurableApplicationContext application = new SpringApplicationBuilder(Greetings.class)
                        .run(
                                "--spring.murmur.seeds=" + murmur.address(),
                                "--spring.murmur.timeout=10s",
                                "--server.port=0",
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
            assertSessionsAreStoredInMurmur(application);
        }
    }

    private static void assertSessionsAreStoredInMurmur(ConfigurableApplicationContext application) throws Exception {
        String port = application.getEnvironment().getProperty("local.server.port");
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/visits"))
                .build();
        CookieManager cookies = new CookieManager();
        try (HttpClient browser = HttpClient.newBuilder().cookieHandler(cookies).build()) {
            browser.send(request, HttpResponse.BodyHandlers.discarding());
            browser.send(request, HttpResponse.BodyHandlers.discarding());
        }
        HttpCookie cookie = cookies.getCookieStore().getCookies().getFirst();
        String id = new String(Base64.getDecoder().decode(cookie.getValue()), StandardCharsets.UTF_8);
        Session session = Objects.requireNonNull(
                application.getBean(MurmurSessionRepository.class).findById(id));

        assertThat(cookie.getName()).isEqualTo("ID");
        assertThat(session.<Integer>getAttribute("visits")).isEqualTo(2);
        assertThat(session.getMaxInactiveInterval()).hasMinutes(5);
    }
}
