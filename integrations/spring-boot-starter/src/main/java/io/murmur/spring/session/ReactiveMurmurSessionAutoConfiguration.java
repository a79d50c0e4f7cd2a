package io.murmur.spring.session;

import io.murmur.client.MurmurClient;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.spring.MurmurProperties;
import io.murmur.spring.serializer.Serializers;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.server.EnableSpringWebSession;
import reactor.core.publisher.Mono;

/**
 * Stores the sessions of a WebFlux application in Murmur, if Spring Session is present and the application has neither
 * another repository nor its own {@code webSessionManager}.
 *
 * <p>This runs after Spring Boot's session configuration, in order to see the repositories defined there, and before
 * its WebFlux configuration, which would keep sessions in memory.
 */
@AutoConfiguration(
        after = MurmurAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
            "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration"
        },
        beforeName = {
            "org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration",
            "org.springframework.boot.autoconfigure.web.reactive.WebFluxAutoConfiguration",
            "org.springframework.boot.session.autoconfigure.SessionsEndpointAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.session.SessionsEndpointAutoConfiguration"
        })
@ConditionalOnClass({ReactiveSessionRepository.class, Mono.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
@ConditionalOnProperty(
        name = {"spring.murmur.enabled", "spring.murmur.session.enabled"},
        matchIfMissing = true)
@ConditionalOnMissingBean(value = ReactiveSessionRepository.class, name = "webSessionManager")
@EnableSpringWebSession
public class ReactiveMurmurSessionAutoConfiguration {

    @Bean
    ReactiveMurmurSessionRepository reactiveSessionRepository(
            MurmurClient client,
            MurmurProperties properties,
            Serializers serializers,
            ObjectProvider<SessionIdGenerator> ids,
            Environment environment,
            BeanFactory beans) {
        return new ReactiveMurmurSessionRepository(
                client,
                SessionSettings.cache(properties, Binder.get(environment), beans),
                SessionSettings.timeout(Binder.get(environment), "server.reactive.session"),
                SessionSettings.codec(properties, serializers),
                ids.getIfAvailable(UuidSessionIdGenerator::getInstance));
    }
}
