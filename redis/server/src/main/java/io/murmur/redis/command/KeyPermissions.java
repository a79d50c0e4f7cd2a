package io.murmur.redis.command;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.security.Permission;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Lists the permissions that key rules must grant on each key of a command, like the flags of Redis' key
 * specifications. Most commands need their {@link Command#permissions} on all their keys.
 */
public final class KeyPermissions {

    private static final Set<Permission> READ = Set.of(Permission.READ);
    private static final Set<Permission> WRITE = Set.of(Permission.WRITE);
    private static final Set<Permission> BOTH = Set.of(Permission.READ, Permission.WRITE);

    /** Either permission suffices for a command that reveals only a key's existence, type or size. */
    private static final Set<Permission> EITHER = Set.of();

    private record Specification(Set<Permission> firstKey, Set<Permission> otherKeys) {}

    private static final Map<String, Specification> BY_COMMAND = new HashMap<>();

    static {
        define(
                EITHER,
                EITHER,
                "exists touch type watch strlen hexists hlen hstrlen llen scard sismember zcard xlen memory|usage"
                        + " object|encoding object|freq object|idletime object|refcount");
        define(READ, WRITE, "copy sort georadius georadiusbymember");
        define(
                WRITE,
                READ,
                "bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zunionstore"
                        + " zrangestore");
        define(BOTH, READ, "pfmerge");
        define(
                BOTH,
                WRITE,
                "rename renamenx lmove blmove lmovem blmovem rpoplpush brpoplpush smove zmove bzmove zmovemember");
    }

    private KeyPermissions() {}

    private static void define(Set<Permission> firstKey, Set<Permission> otherKeys, String commands) {
        for (String command : commands.split(" ")) {
            BY_COMMAND.put(command, new Specification(firstKey, otherKeys));
        }
    }

    /**
     * Returns the permissions that a request needs on one of its keys. If there are none, it needs either of them.
     *
     * @param index the index among the request's keys
     */
    public static Set<Permission> required(Command command, CommandRequest request, int index) {
        Specification specification = BY_COMMAND.get(command.name());
        if (specification != null) {
            return index == 0 ? specification.firstKey() : specification.otherKeys();
        }
        if (isSetWithGet(command, request)) {
            return BOTH;
        }
        return command.name().equals("bitfield") && hasOnlyGets(request) ? READ : command.permissions();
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
