package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;

/**
 * The validated arguments of XREAD or XREADGROUP.
 *
 * @param limit the maximum number of entries from each stream
 * @param timeoutMillis 0 not to block, or {@link Long#MAX_VALUE} for no timeout
 * @param minIdleMillis the argument of {@code CLAIM}, or -1 without that option
 * @param groupIndex the index of the group's name, which the consumer's name follows; 0 for XREAD
 * @param firstKeyIndex the index of the first key; the keys are followed by one position for each
 */
record ReadArguments(
        CommandRequest request,
        long limit,
        long timeoutMillis,
        boolean needsAck,
        long minIdleMillis,
        int groupIndex,
        int firstKeyIndex) {

    static ReadArguments of(CommandRequest request, boolean hasGroup) {
        long limit = 0;
        long timeoutMillis = 0;
        boolean needsAck = true;
        long minIdleMillis = -1;
        int groupIndex = 0;
        for (int index = 1; index < request.size(); index++) {
            int remaining = request.size() - index - 1;
            if (remaining > 0 && request.is(index, "STREAMS")) {
                ReadArguments arguments = new ReadArguments(
                        request,
                        limit <= 0 ? Long.MAX_VALUE : limit,
                        timeoutMillis,
                        needsAck,
                        minIdleMillis,
                        groupIndex,
                        index + 1);
                arguments.checkStreams(hasGroup);
                return arguments;
            } else if (remaining > 0 && request.is(index, "COUNT")) {
                limit = request.integer(++index);
            } else if (remaining > 0 && request.is(index, "BLOCK")) {
                long millis = CommandRequest.integer(
                        request.argument(++index), "ERR timeout is not an integer or out of range");
                check(millis >= 0, "ERR timeout is negative");
                timeoutMillis = millis == 0 ? Long.MAX_VALUE : millis;
            } else if (remaining > 0 && request.is(index, "CLAIM")) {
                check(hasGroup, "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
                minIdleMillis = CommandRequest.integer(
                        request.argument(++index), "ERR min-idle-time is not an integer or out of range");
                check(minIdleMillis >= 0, "ERR min-idle-time must be a positive integer");
            } else if (remaining > 1 && request.is(index, "GROUP")) {
                check(hasGroup, "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
                groupIndex = index + 1;
                index += 2;
            } else {
                checkSyntax(request.is(index, "NOACK"));
                check(hasGroup, "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
                needsAck = false;
            }
        }
        throw CommandException.syntax();
    }

    private void checkStreams(boolean hasGroup) {
        if ((request.size() - firstKeyIndex) % 2 != 0) {
            throw new CommandException(
                    "ERR Unbalanced '" + request.name() + "' list of streams: for each stream key an ID or '"
                            + (hasGroup ? ">" : "$") + "' must be specified.");
        }
        check(!hasGroup || groupIndex > 0, "ERR Missing GROUP option for XREADGROUP");
        for (int stream = 0; stream < streamCount(); stream++) {
            String position = position(stream);
            switch (position) {
                case "$", "+" ->
                    check(
                            !hasGroup,
                            "ERR The " + position + " ID is meaningless in the context of XREADGROUP: you want to"
                                    + " read the history of this consumer by specifying a proper ID, or use the > ID"
                                    + " to get new messages. The " + position
                                    + " ID would just return an empty result set.");
                case ">" ->
                    check(
                            hasGroup,
                            "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group>"
                                    + " <consumer> option.");
                default -> StreamArguments.id(position);
            }
        }
    }

    boolean claimsIdleEntries() {
        return minIdleMillis >= 0;
    }

    int streamCount() {
        return (request.size() - firstKeyIndex) / 2;
    }

    List<byte[]> keys() {
        return request.arguments(firstKeyIndex).subList(0, streamCount());
    }

    byte[] key(int stream) {
        return request.argument(firstKeyIndex + stream);
    }

    /** Returns an ID, {@code $}, {@code +} or {@code >}. */
    String position(int stream) {
        return request.truncated(firstKeyIndex + streamCount() + stream);
    }

    byte[] group() {
        return request.argument(groupIndex);
    }
}
