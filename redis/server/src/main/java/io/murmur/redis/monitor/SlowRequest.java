package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes a request in the {@link SlowLog}. The constructor limits the size of all parts.
 *
 * @param command the name of the Redis command or of the Java client's request, in lower case
 * @param isFast whether Redis counts the command as one that takes constant or logarithmic time
 * @param arguments the command line that {@code SLOWLOG GET} shows, without secrets
 * @param cache the request's cache, or null if it has none
 * @param key the request's first key, or null if it has none or that exceeds {@link #MAX_KEY_BYTES}
 */
public record SlowRequest(
        Protocol protocol,
        String command,
        boolean isFast,
        List<byte[]> arguments,
        @Nullable String cache,
        byte @Nullable [] key,
        Client client) {

    /** Longer keys are omitted, because permissions and links need the whole key. */
    public static final int MAX_KEY_BYTES = 1024;

    /** Maximum number of arguments, as in Redis. If there are more, the last states how many were omitted. */
    private static final int MAX_ARGUMENTS = 32;

    private static final int MAX_ARGUMENT_BYTES = 128;
    private static final int MAX_NAME_CHARS = 256;

    /** Estimated heap overhead per request and per argument, in bytes. */
    private static final int OVERHEAD_BYTES = 64;

    /** The protocol in which a request has arrived. */
    public enum Protocol {
        REDIS,
        JAVA
    }

    /**
     * The sender of a request.
     *
     * @param user the authenticated user, or null if there is none
     * @param name the name that the client has chosen, or an empty string
     */
    public record Client(String address, @Nullable String user, String name) {
        public Client {
            name = name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
        }
    }

    public SlowRequest {
        arguments = truncated(arguments);
        key = key == null || key.length > MAX_KEY_BYTES ? null : key;
    }

    /** Describes a request of a Java client. */
    public static SlowRequest ofJava(
            String command, List<byte[]> arguments, @Nullable String cache, byte @Nullable [] key, Client client) {
        return new SlowRequest(Protocol.JAVA, command, false, arguments, cache, key, client);
    }

    /** Describes a Redis command. Call it on the session's event loop. */
    public static SlowRequest of(ResolvedCommand command, ClientSession session) {
        List<byte[]> keys = command.keyArguments();
        User user = session.user();
        return new SlowRequest(
                Protocol.REDIS,
                command.command().name(),
                command.command().has(Flag.FAST),
                RedactedArguments.of(command),
                keys.isEmpty() ? null : command.cache().name(),
                keys.isEmpty() ? null : keys.getFirst(),
                new Client(session.connection().address(), user == null ? null : user.name(), session.name()));
    }

    /** Returns the estimated heap size. */
    long bytes() {
        long bytes = (long) OVERHEAD_BYTES
                + client.address().length()
                + client.name().length();
        for (byte[] argument : arguments) {
            bytes += OVERHEAD_BYTES + argument.length;
        }
        return bytes + (key == null ? 0 : key.length);
    }

    private static List<byte[]> truncated(List<byte[]> arguments) {
        int limit = arguments.size() > MAX_ARGUMENTS ? MAX_ARGUMENTS - 1 : arguments.size();
        List<byte[]> result = new ArrayList<>(limit + 1);
        for (int index = 0; index < limit; index++) {
            result.add(truncated(arguments.get(index)));
        }
        if (limit < arguments.size()) {
            result.add(("... (" + (arguments.size() - limit) + " more arguments)").getBytes(UTF_8));
        }
        return result;
    }

    private static byte[] truncated(byte[] argument) {
        if (argument.length <= MAX_ARGUMENT_BYTES) {
            return argument;
        }
        byte[] rest = ("... (" + (argument.length - MAX_ARGUMENT_BYTES) + " more bytes)").getBytes(UTF_8);
        byte[] truncated = Arrays.copyOf(argument, MAX_ARGUMENT_BYTES + rest.length);
        System.arraycopy(rest, 0, truncated, MAX_ARGUMENT_BYTES, rest.length);
        return truncated;
    }
}
