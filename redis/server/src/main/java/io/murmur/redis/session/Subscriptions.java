package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRefusal;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The channels and patterns that one connection subscribes to. Confined to the connection's event loop. */
public final class Subscriptions {

    /** How a connection listens. */
    public enum Kind {
        /** To a channel. */
        CHANNEL("subscribe", "message"),
        /** To all channels that match a pattern. */
        PATTERN("psubscribe", "pmessage"),
        /** To a channel of SPUBLISH. */
        SHARDED("ssubscribe", "smessage");

        private final String command;
        private final String message;

        Kind(String command, String message) {
            this.command = command;
            this.message = message;
        }

        /** The command that begins it. */
        public String command() {
            return command;
        }

        /** Returns the type of the push messages that such a subscription receives. */
        public String message() {
            return message;
        }
    }

    /** Of all kinds together. */
    private static final int MOST = 10_000;

    /** What a connection of RESP2 may say while it listens: it could not tell other answers from messages. */
    private static final Set<String> WHILE_LISTENING = Set.of(
            "subscribe",
            "unsubscribe",
            "psubscribe",
            "punsubscribe",
            "ssubscribe",
            "sunsubscribe",
            "ping",
            "quit",
            "reset");

    private final Map<Kind, Set<String>> names = new EnumMap<>(Kind.class);

    /** Of all kinds together: each command asks for it. */
    private int size;

    /** Returns those of a kind, in the order in which they were subscribed to. */
    public Set<String> names(Kind kind) {
        return Collections.unmodifiableSet(names.getOrDefault(kind, Set.of()));
    }

    /** Returns how many there are that answers tell of: those of channels and patterns together, or those of SSUBSCRIBE. */
    public int count(Kind kind) {
        return kind == Kind.SHARDED
                ? names(kind).size()
                : names(Kind.CHANNEL).size() + names(Kind.PATTERN).size();
    }

    /** Returns whether there is any. */
    public boolean areAny() {
        return size > 0;
    }

    /** @throws CommandRefusal when there are too many */
    public void add(String name, Kind kind) {
        if (size >= MOST) {
            throw new CommandRefusal("ERR a connection listens to at most " + MOST + " channels and patterns");
        }
        size += of(kind).add(name) ? 1 : 0;
    }

    private Set<String> of(Kind kind) {
        return names.computeIfAbsent(kind, none -> new LinkedHashSet<>());
    }

    public void remove(String name, Kind kind) {
        size -= of(kind).remove(name) ? 1 : 0;
    }

    /**
     * Checks that a connection of RESP2 may run a command.
     *
     * @throws CommandRefusal when it listens, and could not tell the answer from messages
     */
    public void check(Command command) {
        if (areAny() && !WHILE_LISTENING.contains(command.name())) {
            throw new CommandRefusal("ERR Can't execute '" + command.name()
                    + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
    }
}
