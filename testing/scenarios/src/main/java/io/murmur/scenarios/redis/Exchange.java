package io.murmur.scenarios.redis;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request and its replies. A request is one command, or all commands up to an {@code EXEC}.
 *
 * @param number the request's position on its connection
 * @param isFullOrder whether the connection orders all commands, and not only those of each slot
 * @param packet identifies the packet that had the request's last byte
 * @param commands the words of each command
 * @param replies fewer than the commands if the connection was closed first
 */
record Exchange(
        String connection,
        int number,
        boolean isFullOrder,
        long packet,
        List<List<String>> commands,
        List<RedisReply> replies,
        long startNanos,
        long endNanos) {

    /** Splits a request such as {@code MULTI; GET a; EXEC} into commands and words. */
    static List<List<String>> commandsOf(String request) {
        return Stream.of(request.split("; "))
                .map(command -> List.of(command.split(" ")))
                .toList();
    }

    String name() {
        return commands.getFirst().getFirst() + " " + number + " of " + connection;
    }

    /** Returns the reply to the last command, or null if there is none. */
    @Nullable
    RedisReply result() {
        return replies.size() == commands.size() ? replies.getLast() : null;
    }

    boolean hasSucceeded() {
        RedisReply result = result();
        return result != null && !result.isError();
    }

    @Override
    public String toString() {
        return name() + ": " + commands + " -> " + replies;
    }
}
