package io.murmur.spring.session;

import io.murmur.client.MurmurClient;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.spring.MurmurProperties;
import io.murmur.spring.serializer.Serializers;
import jakarta.servlet.DispatcherType;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.DefaultCookieSerializer;
import org.springframework.session.web.http.SessionRepositoryFilter;

/**
 * Stores the sessions of a servlet application in Murmur, if Spring Session is present and has no other repository.
 *
 * <p>This runs after Spring Boot's session configuration, in order to see the repositories defined there, and therefore
 * registers the filter itself. It binds the standard properties to its own records, because Spring Boot 3.5 and 4
 * declare them in different classes.
 */
@AutoConfiguration(
        after = MurmurAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
            "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration"
        },
        beforeName = {
            "org.springframework.boot.session.autoconfigure.SessionsEndpointAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.session.SessionsEndpointAutoConfiguration"
        })
@ConditionalOnClass(SessionRepository.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnProperty(
        name = {"spring.murmur.enabled", "spring.murmur.session.enabled"},
        matchIfMissing = true)
@ConditionalOnMissingBean(SessionRepository.class)
@EnableSpringHttpSession
public class MurmurSessionAutoConfiguration {

    record FilterSettings(
            @Nullable Integer filterOrder,
            @DefaultValue({"ASYNC", "ERROR", "REQUEST"}) Set<DispatcherType> filterDispatcherTypes) {}

    record CookieSettings(
            @DefaultValue("SESSION") String name,
            @Nullable String domain,
            @Nullable String path,
            @DefaultValue("true") boolean httpOnly,
            @Nullable Boolean secure,
            boolean partitioned,
            @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration maxAge,
            @DefaultValue("LAX") SameSite sameSite) {}

    enum SameSite {
        OMITTED,
        NONE,
        LAX,
        STRICT
    }

    private final Binder binder;

    MurmurSessionAutoConfiguration(Environment environment) {
        this.binder = Binder.get(environment);
    }

    @Bean
    MurmurSessionRepository sessionRepository(
            MurmurClient client,
            MurmurProperties properties,
            Serializers serializers,
            ObjectProvider<SessionIdGenerator> ids,
            BeanFactory beans) {
        return new MurmurSessionRepository(
                client,
                SessionSettings.cache(properties, binder, beans),
                SessionSettings.timeout(binder, "server.servlet.session"),
                SessionSettings.codec(properties, serializers),
                ids.getIfAvailable(UuidSessionIdGenerator::getInstance));
    }

    @Bean
    @ConditionalOnMissingBean(name = "sessionRepositoryFilterRegistration")
    DelegatingFilterProxyRegistrationBean sessionRepositoryFilterRegistration() {
        FilterSettings settings = binder.bindOrCreate("spring.session.servlet", FilterSettings.class);
        var registration = new DelegatingFilterProxyRegistrationBean("springSessionRepositoryFilter");
        registration.setOrder(
                Objects.requireNonNullElse(settings.filterOrder(), SessionRepositoryFilter.DEFAULT_ORDER));
        registration.setDispatcherTypes(EnumSet.copyOf(settings.filterDispatcherTypes()));
        return registration;
    }

    /** Applies the cookie properties in a Spring Boot 4 application that lacks {@code spring-boot-session}. */
    @Bean
    @ConditionalOnMissingBean
    CookieSerializer murmurCookieSerializer() {
        CookieSettings cookie = binder.bindOrCreate("server.servlet.session.cookie", CookieSettings.class);
        DefaultCookieSerializer serializer = new DefaultCookieSerializer();
        serializer.setCookieName(cookie.name());
        serializer.setUseHttpOnlyCookie(cookie.httpOnly());
        serializer.setPartitioned(cookie.partitioned());
        serializer.setSameSite(
                switch (cookie.sameSite()) {
                    case OMITTED -> null;
                    case NONE -> "None";
                    case LAX -> "Lax";
                    case STRICT -> "Strict";
                });
        Optional.ofNullable(cookie.domain()).ifPresent(serializer::setDomainName);
        Optional.ofNullable(cookie.path()).ifPresent(serializer::setCookiePath);
        Optional.ofNullable(cookie.secure()).ifPresent(serializer::setUseSecureCookie);
        Optional.ofNullable(cookie.maxAge())
                .ifPresent(age -> serializer.setCookieMaxAge(Math.toIntExact(age.toSeconds())));
        return serializer;
    }
}
