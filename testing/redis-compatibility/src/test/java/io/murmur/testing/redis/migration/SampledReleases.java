package io.murmur.testing.redis.migration;

import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.Scale;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;

/** Runs a parameterized test with a {@linkplain Scale#sample sample} of releases, or with each of them at full scale. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Tag("scale")
@ArgumentsSource(SampledReleases.Provider.class)
@interface SampledReleases {

    /** The releases to choose from; by default, all. */
    RedisRelease[] value() default {};

    final class Provider extends AnnotationBasedArgumentsProvider<SampledReleases> {
        @Override
        protected Stream<Arguments> provideArguments(
                ParameterDeclarations parameters, ExtensionContext context, SampledReleases annotation) {
            RedisRelease[] releases = annotation.value().length == 0 ? RedisRelease.values() : annotation.value();
            return Scale.sample(List.of(releases)).stream().map(Arguments::of);
        }
    }
}
