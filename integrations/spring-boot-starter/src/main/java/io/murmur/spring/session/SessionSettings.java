package io.murmur.spring.session;

import io.murmur.client.Codec;
import io.murmur.spring.MurmurProperties;
import io.murmur.spring.serializer.Serializers;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.session.MapSession;

/** Reads the settings that servlet and WebFlux sessions have in common. */
final class SessionSettings {

    /** The types that Spring stores in sessions for logins, flash attributes and session-scoped beans. */
    private static final List<String> FRAMEWORK_TYPES = List.of(
            "org.springframework.security",
            "org.springframework.web",
            "org.springframework.http",
            "org.springframework.util",
            "org.springframework.validation",
            "org.springframework.context.support.DefaultMessageSourceResolvable",
            "org.springframework.beans.factory.support.DisposableBeanAdapter",
            "org.springframework.beans.factory.annotation.InitDestroyAnnotationBeanPostProcessor",
            "org.springframework.context.annotation.CommonAnnotationBeanPostProcessor",
            "com.nimbusds",
            "jakarta.annotation",
            "javax.annotation",
            "java.net.URL",
            "java.security.cert");

    record TimeoutSettings(@DurationUnit(ChronoUnit.SECONDS) Duration timeout) {}

    private SessionSettings() {}

    /** Returns the cache of the sessions. In the default cache, each application has its own logins. */
    static SessionCache.Settings cache(MurmurProperties properties, Binder binder, BeanFactory beans) {
        MurmurProperties.Sessions sessions = properties.getSession();
        String prefix = sessions.getKeyPrefix();
        if (prefix == null) {
            boolean isShared = sessions.getCache().equals(MurmurProperties.Sessions.DEFAULT_CACHE);
            prefix = isShared ? applicationName(binder, beans) : "";
        }
        return new SessionCache.Settings(sessions.getCache(), prefix, sessions.getRequestTimeout());
    }

    /** Returns {@code spring.application.name}, or else the package of the application's main configuration. */
    private static String applicationName(Binder binder, BeanFactory beans) {
        List<String> packages = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
        return binder.bind("spring.application.name", String.class)
                .orElseGet(() -> packages.stream().findFirst().orElse(""));
    }

    static Codec<Object> codec(MurmurProperties properties, Serializers serializers) {
        return serializers.allowing(FRAMEWORK_TYPES).get(properties.getSession().getSerializer());
    }

    /** Returns {@code spring.session.timeout}, or else the timeout under the web server's prefix, or else 30 minutes. */
    static Duration timeout(Binder binder, String serverPrefix) {
        return Stream.of("spring.session", serverPrefix)
                .map(prefix -> binder.bind(prefix, TimeoutSettings.class))
                .filter(BindResult::isBound)
                .map(settings -> settings.get().timeout())
                .findFirst()
                .orElse(MapSession.DEFAULT_MAX_INACTIVE_INTERVAL);
    }
}
