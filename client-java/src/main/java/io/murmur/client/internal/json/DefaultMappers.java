package io.murmur.client.internal.json;

import io.murmur.client.internal.codec.PerClass;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Supplies the default mappers of one Jackson version. A mapper retains the classes that it has seen, so applications
 * that share the client's classes, as in a servlet container, must not share one. Thread-safe.
 */
final class DefaultMappers {

    private final Supplier<Object> factory;
    private final PerClass<Object> byClass;

    DefaultMappers(Supplier<Object> factory) {
        this.factory = factory;
        this.byClass = new PerClass<>(_ -> factory.get());
    }

    Object forType(Type type) {
        if (type instanceof Class<?> plain && !PerClass.outlivesClient(plain.getClassLoader())) {
            return byClass.get(plain);
        }
        // Even a value of a JDK type, such as Object, may contain the classes of the caller's application.
        boolean mayShare =
                PerClass.outlivesClient(Thread.currentThread().getContextClassLoader()) && outlivesClient(type);
        return mayShare ? byClass.get(DefaultMappers.class) : factory.get();
    }

    private static boolean outlivesClient(Type type) {
        return switch (type) {
            case Class<?> plain -> PerClass.outlivesClient(plain.getClassLoader());
            case ParameterizedType generic ->
                outlivesClient(generic.getRawType())
                        && Stream.of(generic.getActualTypeArguments()).allMatch(DefaultMappers::outlivesClient);
            case WildcardType wildcard -> outlivesClient(wildcard.getUpperBounds()[0]);
            default -> false;
        };
    }
}
