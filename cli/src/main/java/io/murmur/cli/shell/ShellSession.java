package io.murmur.cli.shell;

import com.google.common.primitives.Ints;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The shell's connection to the cluster, with failover to other known nodes. Restores connection state, such as the
 * user and consistency levels, after reconnecting. Never retries a command that may have been sent.
 *
 * <p>Not thread-safe, except for {@link #interrupt}.
 */
final class ShellSession implements Closeable {

    /** Opens connections. */
    interface Connector {
        ShellConnection open(Address address) throws IOException;
    }

    /** Thrown when the connection closes before the reply arrives. */
    static final class ConnectionLostException extends IOException {

        ConnectionLostException(String message, IOException cause) {
            super(message, cause);
        }
    }

    private static final List<byte[]> LIST_NODES = List.of(ShellWords.bytes("MURMUR"), ShellWords.bytes("NODES"));

    /** Commands that change connection state and are replayed after reconnecting. */
    private static final Set<String> STATE_COMMANDS =
            Set.of("AUTH", "SELECT", "READONLY", "READWRITE", "CLIENT SETNAME", "MURMUR LEVEL", "MURMUR CACHE");

    private final Connector connector;
    private final Consumer<String> onNotice;
    private final Set<Address> known = new LinkedHashSet<>();
    private final Map<String, List<byte[]>> commandsToReplay = new LinkedHashMap<>();
    private Address currentAddress;
    private volatile @Nullable ShellConnection connection;
    private volatile boolean interrupted;

    /**
     * Creates a session without connecting yet.
     *
     * @param first the node to try first
     * @param onNotice receives one-line messages for the user, for example about a failover
     */
    ShellSession(Address first, Connector connector, Consumer<String> onNotice) {
        this.currentAddress = first;
        this.connector = connector;
        this.onNotice = onNotice;
        known.add(first);
    }

    /** Returns the address of the current or most recent node. */
    Address currentAddress() {
        return currentAddress;
    }

    boolean isConnected() {
        return connection != null;
    }

    /**
     * Switches to the given node.
     *
     * @throws IOException if the node is unreachable, in which case the current connection is kept
     */
    void connect(Address address) throws IOException {
        ShellConnection fresh;
        try {
            fresh = connector.open(address);
        } catch (IOException e) {
            throw new IOException(address + " cannot be reached: " + e.getMessage(), e);
        }
        close();
        use(address, fresh);
    }

    private void use(Address address, ShellConnection fresh) throws IOException {
        currentAddress = address;
        known.add(address);
        connection = fresh;
        for (List<byte[]> command : commandsToReplay.values()) {
            if (fresh.call(command) instanceof ServerReply.ErrorReply failed) {
                onNotice.accept(address + " rejected " + name(command) + ": " + failed.text());
            }
        }
        known.addAll(nodes(fresh.call(LIST_NODES)));
    }

    /**
     * Connects to the most recent node or, failing that, to any other known node.
     *
     * @throws IOException with each node's error if none is reachable
     */
    void connect() throws IOException {
        Address before = currentAddress;
        Set<Address> candidates = new LinkedHashSet<>(List.of(before));
        candidates.addAll(known);
        StringJoiner reasons = new StringJoiner("; ");
        for (Address candidate : candidates) {
            try {
                use(candidate, connector.open(candidate));
            } catch (IOException e) {
                close();
                reasons.add(candidate + ": " + e.getMessage());
                continue;
            }
            if (!candidate.equals(before)) {
                onNotice.accept("switched to " + candidate + " (" + reasons + ")");
            }
            return;
        }
        throw new IOException("no node can be reached: " + reasons);
    }

    /**
     * Runs a command, connecting first if necessary.
     *
     * @throws ConnectionLostException if the connection closed and the command's outcome is unknown
     * @throws IOException if no node is reachable and the command was not sent
     */
    ServerReply call(List<byte[]> command) throws IOException {
        ShellConnection used = connection;
        if (used == null || used.isClosed()) {
            close();
            connect();
            used = connection;
        }
        if (used == null) {
            throw new IOException("not connected");
        }
        interrupted = false;
        ServerReply reply;
        try {
            reply = used.call(command);
        } catch (IOException e) {
            close();
            String why =
                    interrupted ? "interrupted" : "lost the connection to " + currentAddress + ": " + e.getMessage();
            throw new ConnectionLostException(why + "; whether " + name(command) + " was executed is unknown", e);
        }
        if (!(reply instanceof ServerReply.ErrorReply)) {
            recordForReplay(command);
        }
        return reply;
    }

    /** Stops waiting for the current command by closing the connection. Thread-safe. */
    void interrupt() {
        interrupted = true;
        close();
    }

    @Override
    public void close() {
        ShellConnection open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }

    /**
     * Records the latest state-changing command of each kind for replay. Order matters: a level for both reads and
     * writes overrides an earlier read level.
     */
    private void recordForReplay(List<byte[]> command) {
        String name = name(command);
        if (STATE_COMMANDS.contains(name)) {
            String kind = name.equals("MURMUR LEVEL")
                    ? name
                            + command.stream()
                                    .skip(2)
                                    .map(ShellWords::text)
                                    .map(word -> word.toUpperCase(Locale.ROOT))
                                    .filter(Set.of("LEVEL", "READ", "WRITE", "SERIAL")::contains)
                                    .collect(Collectors.joining(" ", " ", ""))
                    : name;
            if (name.equals("SELECT") && ShellWords.text(command.get(1)).matches("\\d+")) {
                // A database number refers to the cache that was selected before it.
                kind = "SELECT DATABASE";
            }
            commandsToReplay.remove(kind);
            commandsToReplay.put(kind, command);
        }
    }

    /** Returns the upper-case command name, including the subcommand if it changes connection state. */
    private static String name(List<byte[]> command) {
        String first = ShellWords.text(command.get(0)).toUpperCase(Locale.ROOT);
        String both = command.size() > 1
                ? first + " " + ShellWords.text(command.get(1)).toUpperCase(Locale.ROOT)
                : first;
        return STATE_COMMANDS.contains(both) ? both : first;
    }

    /** Returns the addresses in a reply to {@code MURMUR NODES}, or an empty list for any other reply. */
    static List<Address> nodes(ServerReply reply) {
        List<Address> nodes = new ArrayList<>();
        if (reply instanceof ServerReply.ArrayReply all) {
            for (ServerReply node : all.items()) {
                String host = field(node, 0);
                Integer port = Ints.tryParse(field(node, 1));
                if (!host.isEmpty() && port != null && port > 0 && port < 65_536) {
                    nodes.add(new Address(host, port));
                }
            }
        }
        return nodes;
    }

    /** Returns a string element of an array, or an empty string if there is none. */
    private static String field(ServerReply reply, int index) {
        return reply instanceof ServerReply.ArrayReply array
                        && index < array.items().size()
                        && array.items().get(index) instanceof ServerReply.Bulk value
                ? ShellWords.text(value.bytes())
                : "";
    }
}
