package io.murmur.benchmarks.loads;

import com.google.common.io.Closer;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;

/** The clients of one server, and the data that several rows share. Each is created at its first use. */
final class Clients implements Closeable {

    /** Runs the {@code murmur} command, and returns its output. Throws if it fails. */
    interface Launcher {
        String run(List<String> arguments) throws IOException;
    }

    private final Endpoints endpoints;
    private final Function<Endpoints, JavaClient> javaClients;
    private final Launcher launcher;
    private final Map<List<Object>, Object> shared = new HashMap<>();
    private final Closer resources = Closer.create();

    Clients(Endpoints endpoints, Function<Endpoints, JavaClient> javaClients, Launcher launcher) {
        this.endpoints = endpoints;
        this.javaClients = javaClients;
        this.launcher = launcher;
    }

    Endpoints endpoints() {
        return endpoints;
    }

    Launcher launcher() {
        return launcher;
    }

    boolean isMurmur() {
        return endpoints.kind() == Endpoints.Kind.MURMUR;
    }

    /** Throws a {@link NotOfferedException} on other servers. */
    void requireMurmur() {
        if (!isMurmur()) {
            throw new NotOfferedException();
        }
    }

    /** Returns the object of a type and name, which is closed at the end if it can be. */
    <T> T shared(Class<T> type, Object name, Callable<T> factory) throws Exception {
        List<Object> key = List.of(type, name);
        if (!shared.containsKey(key)) {
            T created = factory.call();
            shared.put(key, created);
            if (created instanceof Closeable resource) {
                closeAtEnd(resource);
            }
        }
        return type.cast(shared.get(key));
    }

    /** Runs a step, unless one of that name has succeeded before. */
    void once(String name, Load.Step step) throws Exception {
        shared(Boolean.class, name, () -> {
            step.run();
            return true;
        });
    }

    void closeAtEnd(Closeable resource) {
        resources.register(resource);
    }

    /** Returns connections to the first node. */
    RedisPool redis() throws Exception {
        return redis(List.of());
    }

    /** Returns connections to the first node, each of which starts with some commands. */
    RedisPool redis(List<List<Object>> setup) throws Exception {
        return pool(redisPorts().subList(0, 1), setup);
    }

    /** Returns connections that order commands only within each slot, or ordinary ones if the server cannot. */
    RedisPool redisInSlotOrder(int database) throws Exception {
        List<Object> select = List.of("SELECT", database);
        return redis(isMurmur() ? List.of(select, List.of("MURMUR", "ORDER", "SLOT")) : List.of(select));
    }

    RedisPool redisOnAllNodes() throws Exception {
        return pool(redisPorts(), List.of());
    }

    /** Returns connections to the last node, which did not coordinate the writes that it reads back. */
    RedisPool redisOnLastNode() throws Exception {
        return pool(List.of(redisPorts().getLast()), List.of());
    }

    private RedisPool pool(List<Integer> ports, List<List<Object>> setup) throws Exception {
        return shared(RedisPool.class, List.of(ports, setup), () -> new RedisPool(ports, setup));
    }

    List<Integer> redisPorts() {
        if (endpoints.redisPorts().isEmpty()) {
            throw new NotOfferedException();
        }
        return endpoints.redisPorts();
    }

    JavaClient java() throws Exception {
        return shared(JavaClient.class, "first", () -> javaClients.apply(endpoints));
    }

    /** Returns the client of another application. */
    JavaClient otherJava() throws Exception {
        return shared(JavaClient.class, "second", () -> javaClients.apply(endpoints));
    }

    /** Returns Murmur's Java client, for the features that no peer has. */
    MurmurJavaClient murmur() throws Exception {
        requireMurmur();
        return (MurmurJavaClient) java();
    }

    @Override
    public void close() throws IOException {
        resources.close();
    }
}
