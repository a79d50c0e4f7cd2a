package io.murmur.migration.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.murmur.migration.data.MigrationException;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisAccessControlException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A blocking RESP2 connection that reports failures as {@link IOException}s. After a failure other than an error reply,
 * it is closed.
 *
 * <p>A reply is a {@code byte[]}, a {@code Long}, a {@code List} of replies, null, or an {@link ErrorReplyException}.
 * Not thread-safe.
 */
public final class RedisConnection implements AutoCloseable {
    private final HostAndPort address;
    private final Connection connection;

    /**
     * Connects and logs in.
     *
     * @throws MigrationException if the server rejects the credentials
     */
    public RedisConnection(HostAndPort address, RedisLogin login) throws IOException {
        this.address = address;
        Socket socket = login.openSocket(address);
        try {
            this.connection = new Connection(
                    () -> socket,
                    DefaultJedisClientConfig.builder()
                            .serverDefaultProtocol()
                            .user(login.user())
                            .password(login.password())
                            .build());
        } catch (JedisAccessControlException e) {
            throw login.rejectedBy(address, String.valueOf(e.getMessage()));
        } catch (JedisException e) {
            throw new IOException("cannot connect to " + address + ": " + e.getMessage(), e);
        }
    }

    /** Returns a command whose arguments are byte arrays, or objects that are sent as their text. */
    public static byte[][] command(Object... arguments) {
        return Arrays.stream(arguments)
                .map(argument -> argument instanceof byte[] bytes
                        ? bytes
                        : argument.toString().getBytes(UTF_8))
                .toArray(byte[][]::new);
    }

    public HostAndPort address() {
        return address;
    }

    public boolean isOpen() {
        return connection.isConnected();
    }

    /** Sets how long to wait for the next bytes of a reply. */
    public void setTimeout(Duration timeout) throws IOException {
        try {
            connection.setSoTimeout((int) timeout.toMillis());
        } catch (JedisException e) {
            throw failed(e);
        }
    }

    /**
     * Runs a {@link #command} and returns its reply.
     *
     * @throws ErrorReplyException if the reply is an error
     */
    public @Nullable Object call(Object... arguments) throws IOException {
        return checked(pipeline(List.<byte[][]>of(command(arguments))).getFirst());
    }

    /** Sends commands together, and returns their replies, including errors. */
    public List<@Nullable Object> pipeline(List<byte[][]> commands) throws IOException {
        return exchange(commands, commands.size());
    }

    /** Returns the fields of these sections of INFO. */
    public Map<String, String> info(String... sections) throws IOException {
        return fields(call(Lists.asList("INFO", sections).toArray()));
    }

    /** Returns the number of keys by database, given the fields of INFO. Empty databases are absent. */
    public static SortedMap<Integer, Long> keyCounts(Map<String, String> info) {
        SortedMap<Integer, Long> counts = new TreeMap<>();
        info.forEach((field, value) -> {
            if (field.matches("db[0-9]+")) {
                counts.put(Integer.valueOf(field.substring(2)), attribute(value, "keys"));
            }
        });
        return counts;
    }

    private List<@Nullable Object> exchange(List<byte[][]> commands, int replies) throws IOException {
        if (!isOpen()) {
            // Jedis would try to connect again.
            throw new IOException("the connection to " + address + " is closed");
        }
        try {
            for (byte[][] command : commands) {
                connection.sendCommand(() -> command[0], Arrays.copyOfRange(command, 1, command.length));
            }
            return convert(connection.getMany(replies));
        } catch (JedisException e) {
            throw failed(e);
        }
    }

    /** Asks how far the server's clock is ahead of this machine's, in milliseconds. Returns 0 if it does not say. */
    public long clockOffsetMillis() throws IOException {
        String micros = info("server").get("server_time_usec");
        return micros == null ? 0 : Long.parseLong(micros) / 1000 - System.currentTimeMillis();
    }

    /** Waits for a reply that no command has requested, such as a message of a subscription. */
    public @Nullable Object receive() throws IOException {
        return exchange(List.of(), 1).getFirst();
    }

    private IOException failed(JedisException cause) {
        close();
        return new IOException("the connection to " + address + " failed: " + cause.getMessage(), cause);
    }

    private static List<@Nullable Object> convert(List<?> replies) {
        List<@Nullable Object> converted = new ArrayList<>(replies.size());
        for (Object reply : replies) {
            if (reply instanceof JedisDataException error) {
                converted.add(new ErrorReplyException(String.valueOf(error.getMessage())));
            } else {
                converted.add(reply instanceof List<?> list ? convert(list) : reply);
            }
        }
        return converted;
    }

    /**
     * Returns a reply that is not an error.
     *
     * @throws ErrorReplyException if it is one
     */
    public static @Nullable Object checked(@Nullable Object reply) throws ErrorReplyException {
        if (reply instanceof ErrorReplyException error) {
            throw error;
        }
        return reply;
    }

    /** Returns a string reply as UTF-8 text, or throws an error reply. */
    public static String text(@Nullable Object reply) throws ErrorReplyException {
        return new String((byte[]) Objects.requireNonNull(checked(reply)), UTF_8);
    }

    /** Returns an integer reply, or throws an error reply. */
    public static long number(@Nullable Object reply) throws ErrorReplyException {
        return (Long) Objects.requireNonNull(checked(reply));
    }

    /** Returns an array reply, or throws an error reply. */
    public static List<?> list(@Nullable Object reply) throws ErrorReplyException {
        return (List<?>) Objects.requireNonNull(checked(reply));
    }

    /** Returns the fields of a reply to {@code INFO}, or throws an error reply. */
    public static Map<String, String> fields(@Nullable Object reply) throws ErrorReplyException {
        Map<String, String> fields = new HashMap<>();
        text(reply)
                .lines()
                .map(line -> line.split(":", 2))
                .filter(parts -> parts.length == 2)
                .forEach(parts -> fields.put(parts[0], parts[1]));
        return fields;
    }

    /** Returns a number from a field of {@code INFO} such as {@code keys=5,expires=1}, or 0 if it is missing. */
    public static long attribute(String value, String name) {
        Matcher attribute = Pattern.compile("(?:^|,)" + name + "=([0-9]+)").matcher(value);
        return attribute.find() ? Long.parseLong(attribute.group(1)) : 0;
    }

    /** Returns an array reply of alternating names and texts as a map, or throws an error reply. */
    public static Map<String, String> pairs(@Nullable Object reply) throws ErrorReplyException {
        List<?> elements = list(reply);
        Map<String, String> pairs = new HashMap<>();
        for (int i = 0; i < elements.size(); i += 2) {
            pairs.put(text(elements.get(i)), text(elements.get(i + 1)));
        }
        return pairs;
    }

    @Override
    public void close() {
        try {
            connection.forceDisconnect();
        } catch (IOException e) {
            // The socket is released anyway.
        }
    }
}
