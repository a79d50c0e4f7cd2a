package io.murmur.migration;

import static io.murmur.model.Checks.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.net.URLDecoder;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The address of a Redis server, in one of Lettuce's forms. {@code rediss} instead of {@code redis} selects TLS.
 *
 * <ul>
 *   <li>{@code redis://[[USER][:PASSWORD]@]HOST[:PORT]}, for a standalone server or any node of a Cluster
 *   <li>{@code redis-sentinel://[[USER][:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...]#MASTER}
 * </ul>
 *
 * @param masterName null unless the addresses are those of Sentinels
 */
public record SourceUrl(
        boolean usesTls,
        List<HostAndPort> addresses,
        @Nullable String masterName,
        @Nullable String user,
        @Nullable String password) {
    private static final int REDIS_PORT = 6379;
    private static final int SENTINEL_PORT = 26379;
    private static final Pattern URL = Pattern.compile("redis(?<tls>s)?(?<sentinel>-sentinel)?://"
            + "(?:(?<user>[^:@]*)(?::(?<password>.*))?@)?(?<hosts>[^/#@?]+)(?<path>/[0-9]*)?(?:#(?<master>[^@]+))?");
    private static final Pattern ADDRESS = Pattern.compile("(?:\\[([0-9a-fA-F:.]+)]|([\\w.-]+))(?::([0-9]{1,5}))?");

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException if it is invalid; the message does not repeat the URL, which may have a password
     */
    public static SourceUrl parse(String text) {
        Matcher url = URL.matcher(text);
        if (!url.matches()) {
            throw invalid();
        }
        boolean isSentinel = url.group("sentinel") != null;
        List<HostAndPort> addresses = Splitter.on(',')
                .splitToStream(url.group("hosts"))
                .map(host -> address(host, isSentinel ? SENTINEL_PORT : REDIS_PORT))
                .toList();
        if (isSentinel != (url.group("master") != null) || (!isSentinel && addresses.size() > 1)) {
            throw invalid();
        }
        checkArgument(
                url.group("path") == null || url.group("path").equals("/"),
                "all databases are migrated, so remove the number from the URL; --skip-database omits one");
        return new SourceUrl(
                url.group("tls") != null,
                addresses,
                url.group("master"),
                decode(url.group("user")),
                decode(url.group("password")));
    }

    private static HostAndPort address(String text, int defaultPort) {
        Matcher address = ADDRESS.matcher(text);
        if (!address.matches()) {
            throw invalid();
        }
        int port = address.group(3) == null ? defaultPort : Integer.parseInt(address.group(3));
        if (port < 1 || port > 65_535) {
            throw invalid();
        }
        return new HostAndPort(address.group(1) != null ? address.group(1) : address.group(2), port);
    }

    private static @Nullable String decode(@Nullable String text) {
        try {
            return text == null || text.isEmpty() ? null : URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("write a % in the URL's user or password as %25");
        }
    }

    private static IllegalArgumentException invalid() {
        return new IllegalArgumentException("the URL must look like redis://USER@HOST:6379 or"
                + " redis-sentinel://USER@HOST1:26379,HOST2:26379#MASTER, with rediss instead of redis for TLS");
    }

    /** Returns the addresses and the master's name, without the login. */
    @Override
    public String toString() {
        return addresses.stream().map(HostAndPort::toString).sorted().collect(Collectors.joining(","))
                + (masterName == null ? "" : "#" + masterName);
    }
}
