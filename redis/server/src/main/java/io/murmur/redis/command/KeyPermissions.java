package io.murmur.redis.command;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.security.Permission;
import java.util.Set;

/**
 * Determines the permissions that key rules must grant on each key of a request. They are the {@link Command#access}
 * of its command, except for {@code SET} and {@code BITFIELD}, where they depend on the arguments.
 */
public final class KeyPermissions {

    private static final Set<Permission> READ = Set.of(Permission.READ);
    private static final Set<Permission> BOTH = Set.of(Permission.READ, Permission.WRITE);

    private KeyPermissions() {}

    /**
     * Returns the permissions that a request needs on one of its keys. If there are none, it needs either of them.
     *
     * @param index the index among the request's keys
     */
    public static Set<Permission> required(Command command, CommandRequest request, int index) {
        if (isSetWithGet(command, request)) {
            return BOTH;
        }
        if (command.name().equals("bitfield") && hasOnlyGets(request)) {
            return READ;
        }
        return index == 0 ? command.access().firstKey() : command.access().otherKeys();
    }

    /** Returns whether a request is a {@code SET} that returns the previous value. */
    static boolean isSetWithGet(Command command, CommandRequest request) {
        if (command.name().equals("set")) {
            for (int index = 3; index < request.size(); index++) {
                if (request.is(index, "GET")) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasOnlyGets(CommandRequest bitfield) {
        int index = 2;
        while (index < bitfield.size() && (bitfield.is(index, "GET") || bitfield.is(index, "OVERFLOW"))) {
            index += bitfield.is(index, "GET") ? 3 : 2;
        }
        return index == bitfield.size();
    }
}
