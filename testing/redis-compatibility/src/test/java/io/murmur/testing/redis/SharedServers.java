package io.murmur.testing.redis;

import java.nio.file.Path;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects the {@link Servers} that all tests share. These are Murmur nodes by default. With
 * {@code -Dredis.servers=redis} they are real Redis servers, which verifies that the tests expect only Redis behavior.
 */
final class SharedServers implements ParameterResolver {

    private static final Path FOLDER = Path.of("target");

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Servers.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getRoot()
                .getStore(ExtensionContext.Namespace.GLOBAL)
                .getOrComputeIfAbsent(Servers.class, type -> start(), Servers.class);
    }

    private static Servers start() {
        try {
            return System.getProperty("redis.servers", "murmur").equals("redis")
                    ? RedisServers.start(FOLDER.resolve("redis"))
                    : MurmurServers.start(FOLDER.resolve("murmur"));
        } catch (Exception e) {
            throw new IllegalStateException("the servers cannot be started", e);
        }
    }
}
