package io.murmur.client.internal.codec;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Caches a value for each class without keeping a class loader alive. A {@link ClassValue} alone would do so for the
 * client's loader if the class is the JDK's, and a map alone for an application's loader if the client is shared.
 * Thread-safe.
 */
public final class PerClass<T> {

    private final Function<Class<?>, T> factory;
    private final Map<Class<?>, T> ofOuterClasses = new ConcurrentHashMap<>();
    private final ClassValue<T> ofOtherClasses = new ClassValue<>() {
        @Override
        protected T computeValue(Class<?> type) {
            return factory.apply(type);
        }
    };

    /** Creates a cache. The factory must not use it. */
    public PerClass(Function<Class<?>, T> factory) {
        this.factory = factory;
    }

    public T get(Class<?> type) {
        return outlivesClient(type.getClassLoader())
                ? ofOuterClasses.computeIfAbsent(type, factory)
                : ofOtherClasses.get(type);
    }

    /** Returns whether a loader is that of the client's classes, or one of its parents. */
    public static boolean outlivesClient(@Nullable ClassLoader loader) {
        for (ClassLoader outer = PerClass.class.getClassLoader(); outer != null; outer = outer.getParent()) {
            if (outer.equals(loader)) {
                return true;
            }
        }
        return loader == null;
    }
}
