package io.murmur.spring.session;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.client.SetView;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Consumer;

/** Wraps a client so that a test can observe, delay or fail the requests of its blocking API. */
final class InterceptedClient {

    static final Set<String> WRITES = Set.of("put", "compareAndSet", "getAndDelete", "add", "removeAll");

    private static final Set<String> LOCAL_METHODS = Set.of("async", "name", "cache", "serialConsistency");

    private InterceptedClient() {}

    /** Returns a client that passes the name of each blocking method to {@code before}, on the caller's thread. */
    static MurmurClient of(MurmurClient client, Consumer<String> before) {
        return (MurmurClient) wrap(MurmurClient.class, client, before);
    }

    private static Object wrap(Class<?> type, Object target, Consumer<String> before) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (!LOCAL_METHODS.contains(method.getName())) {
                before.accept(method.getName());
            }
            try {
                Object result = method.invoke(target, arguments);
                Class<?> returned = method.getReturnType();
                return returned == Cache.class || returned == SetView.class ? wrap(returned, result, before) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }
}
