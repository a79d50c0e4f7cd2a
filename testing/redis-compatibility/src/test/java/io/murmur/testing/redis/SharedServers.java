package io.murmur.testing.redis;

import io.murmur.cli.NodeProcesses;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects the {@link Servers} that all tests share. These are Murmur nodes by default. With
 * {@code -Dredis.servers=redis} they are real Redis servers, which verifies that the tests expect only Redis behavior.
 */
final class SharedServers implements ParameterResolver {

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
                    ? new RedisServers(NodeProcesses.folderOfThisJvm("redis"))
                    : MurmurServers.start(NodeProcesses.folderOfThisJvm("murmur"));
        } catch (Exception e) {
            throw new IllegalStateException("the servers cannot be started", e);
        }
    }
}
