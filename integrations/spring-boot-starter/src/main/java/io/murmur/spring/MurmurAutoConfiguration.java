package io.murmur.spring;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.MeterRegistry;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.CredentialsProvider;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestObserver;
import io.murmur.client.telemetry.MicrometerObserver;
import io.murmur.client.telemetry.OpenTelemetryObserver;
import io.murmur.spring.serializer.Serializers;
import io.opentelemetry.api.OpenTelemetry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Auto-configures a Murmur client, a health indicator, metrics, tracing, and a cache manager unless the application
 * defines one.
 */
@AutoConfiguration(
        beforeName = {
            "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration",
            "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration"
        },
        afterName = {
            "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.opentelemetry.autoconfigure.OpenTelemetrySdkAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.opentelemetry.OpenTelemetryAutoConfiguration"
        })
@ConditionalOnProperty(name = "spring.murmur.enabled", matchIfMissing = true)
@EnableConfigurationProperties(MurmurProperties.class)
public class MurmurAutoConfiguration {

    /** Creates the client without waiting for a node, so that the application can start while the cluster is down. */
    @Bean(destroyMethod = "close")
    @ConditionalOnMissingBean
    MurmurClient murmurClient(
            MurmurProperties properties,
            ObjectProvider<MurmurConnectionDetails> connection,
            ObjectProvider<RequestObserver> observers,
            ObjectProvider<CredentialsProvider> credentials,
            ObjectProvider<SslBundles> sslBundles,
            ObjectProvider<MurmurClientBuilderCustomizer> customizers) {
        MurmurClient.Builder builder = MurmurClient.builder()
                .clientName("spring")
                .requestTimeout(properties.effectiveClientTimeout())
                .connectInBackground();
        connection.getIfAvailable(() -> properties::getSeeds).getSeeds().forEach(builder::seed);
        Optional.ofNullable(properties.getZone()).ifPresent(builder::zone);
        Optional.ofNullable(properties.getRegion()).ifPresent(builder::region);
        builder.serialConsistency(ConsistencyLevel.parse(properties.getSerialConsistency()));
        observers.orderedStream().forEach(builder::observer);
        String user = properties.getUsername();
        String password = Optional.ofNullable(properties.getPassword()).orElse("");
        if (user != null) {
            builder.credentials(user, password);
        } else if (!password.isEmpty()) {
            builder.token(password);
        }
        credentials.ifAvailable(builder::credentials);
        String bundle = properties.getSslBundle();
        if (bundle != null) {
            builder.tls(sslBundles.getObject().getBundle(bundle).createSslContext());
        } else if (properties.isTls()) {
            builder.tls();
        }
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }

    @Bean
    @ConditionalOnMissingBean
    @SuppressWarnings("unchecked")
    Serializers murmurSerializers(MurmurProperties properties, ConfigurableBeanFactory beans) {
        List<String> allowedTypes = new ArrayList<>(properties.getAllowedTypes());
        if (AutoConfigurationPackages.has(beans)) {
            allowedTypes.addAll(AutoConfigurationPackages.get(beans));
        }
        return new Serializers(
                requireNonNull(beans.getBeanClassLoader()),
                allowedTypes,
                name -> beans.containsBean(name) ? beans.getBean(name, Codec.class) : null);
    }

    @Bean
    @ConditionalOnMissingBean(CacheManager.class)
    @ConditionalOnProperty(name = "spring.cache.type", havingValue = "murmur", matchIfMissing = true)
    MurmurCacheManager cacheManager(MurmurClient client, MurmurProperties properties, Serializers serializers) {
        return new MurmurCacheManager(client, properties, serializers);
    }

    @Bean
    QueueListeners murmurQueueListeners(ConfigurableListableBeanFactory beans) {
        return new QueueListeners(beans);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static class Meters {
        @Bean
        @ConditionalOnMissingBean
        CacheMeters murmurMeters(ObjectProvider<MurmurCacheManager> caches, MurmurClient client) {
            return new CacheMeters(caches.getIfAvailable(), client);
        }

        @Bean
        @ConditionalOnBean(MeterRegistry.class)
        MicrometerObserver murmurMicrometerObserver(MeterRegistry registry) {
            return MicrometerObserver.create(registry);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(OpenTelemetry.class)
    static class Spans {
        @Bean
        @ConditionalOnBean(OpenTelemetry.class)
        OpenTelemetryObserver murmurOpenTelemetryObserver(OpenTelemetry telemetry) {
            return OpenTelemetryObserver.create(telemetry);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    static class Health {
        @Bean
        org.springframework.boot.health.contributor.HealthIndicator murmurHealthIndicator(
                MurmurClient client, ObjectProvider<MurmurCacheManager> caches, MurmurProperties properties) {
            return () -> {
                ClusterHealth health = ClusterHealth.check(client, caches.getIfAvailable(), properties);
                return org.springframework.boot.health.contributor.Health.status(health.status())
                        .withDetails(health.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnMissingClass("org.springframework.boot.health.contributor.HealthIndicator")
    static class Boot3Health {
        @Bean
        org.springframework.boot.actuate.health.HealthIndicator murmurHealthIndicator(
                MurmurClient client, ObjectProvider<MurmurCacheManager> caches, MurmurProperties properties) {
            return () -> {
                ClusterHealth health = ClusterHealth.check(client, caches.getIfAvailable(), properties);
                return org.springframework.boot.actuate.health.Health.status(health.status())
                        .withDetails(health.details())
                        .build();
            };
        }
    }
}
