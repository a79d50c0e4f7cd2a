package io.murmur.examples.boot3;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.testsupport.EmbeddedMurmur;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests the starter's caching and health indicator with Spring Boot 3.5. */
@Timeout(60)
class GreetingsTest {

    @Test
    void theStarterWorksWithSpringBoot3() {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start();
                ConfigurableApplicationContext application = new SpringApplicationBuilder(Greetings.class)
                        .run("--spring.murmur.seeds=" + murmur.address(), "--spring.murmur.timeout=10s")) {
            Greetings greetings = application.getBean(Greetings.class);

            assertThat(greetings.greeting("Ada")).isEqualTo("Hello Ada, for the 1. time");
            assertThat(greetings.greeting("Ada")).isEqualTo("Hello Ada, for the 1. time");
            assertThat(application
                            .getBean(HealthEndpoint.class)
                            .healthForPath("murmur")
                            .getStatus())
                    .isEqualTo(Status.UP);
        }
    }
}
