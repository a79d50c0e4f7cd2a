package io.murmur.redis.session;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.security.Permission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The definition of a Redis command: its {@code COMMAND} metadata, its preconditions and its handler.
 *
 * @param name the lower-case name; a subcommand has the form {@code client|id}
 * @param arity the number of arguments including the name; {@code -n} means at least {@code n}
 * @param keys the positions of the keys; pipelined commands that share a key run sequentially unless all only read
 * @param permissions the permissions that the user needs on the cache
 * @param since the Redis version that introduced the command; empty for Murmur's extensions
 * @param summary a one-line description
 * @param subcommands the subcommands of a container command, whose handler runs only if none is given
 * @param handler the implementation
 */
public record Command(
        String name,
        int arity,
        Set<Flag> flags,
        KeyPositions keys,
        Set<Permission> permissions,
        String since,
        String summary,
        List<Command> subcommands,
        Handler handler) {

    /** The command flags that {@code COMMAND} reports, named as in Redis. */
    public enum Flag {
        READONLY,
        WRITE,
        DENYOOM,
        ADMIN,
        FAST,
        LOADING,
        STALE,
        NOSCRIPT,
        /** The command is allowed before authentication. */
        NO_AUTH,
        ALLOW_BUSY,
        SKIP_MONITOR,
        SKIP_SLOWLOG,
        /** The command reads keys, but may also store a cached result in them. Not reported, as in Redis. */
        MAY_REPLICATE,
        BLOCKING,
        MOVABLEKEYS;

        /** Returns the flag's name in Redis. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The implementation of a command. */
    @FunctionalInterface
    public interface Handler {

        /**
         * Runs the command on the connection's event loop; must not block. The {@link Command#arity} and the
         * permissions have already been checked.
         *
         * @throws CommandException to send an error reply, unless the command has already replied
         */
        void run(CommandCall call);
    }

    /** Defines a command that only reads keys. */
    public static Command reading(
            String name, int arity, KeyPositions keys, String since, String summary, Handler handler) {
        return of(name, arity, EnumSet.of(Flag.READONLY), keys, EnumSet.of(Permission.READ), since, summary, handler);
    }

    /** Defines a command that writes keys without revealing their values, so it needs only write permission. */
    public static Command writing(
            String name, int arity, KeyPositions keys, String since, String summary, Handler handler) {
        return of(name, arity, EnumSet.of(Flag.WRITE), keys, EnumSet.of(Permission.WRITE), since, summary, handler);
    }

    /** Defines a command that reads and writes keys, so it needs both permissions. */
    public static Command readWrite(
            String name, int arity, KeyPositions keys, String since, String summary, Handler handler) {
        return of(
                name,
                arity,
                EnumSet.of(Flag.WRITE),
                keys,
                EnumSet.of(Permission.READ, Permission.WRITE),
                since,
                summary,
                handler);
    }

    /** Defines a connection or server command that does not access keys. */
    public static Command keyless(String name, int arity, String since, String summary, Handler handler) {
        return of(name, arity, EnumSet.noneOf(Flag.class), KeyPositions.NONE, Set.of(), since, summary, handler);
    }

    private static Command of(
            String name,
            int arity,
            Set<Flag> flags,
            KeyPositions keys,
            Set<Permission> permissions,
            String since,
            String summary,
            Handler handler) {
        return new Command(name, arity, flags, keys, permissions, since, summary, List.of(), handler);
    }

    /** Defines a container command. Its subcommands are named {@code name|subcommand}. */
    public static Command container(String name, String since, String summary, Command... subcommands) {
        return container(name, since, summary, List.of(subcommands));
    }

    /** Defines a container command. Its subcommands are named {@code name|subcommand}. */
    public static Command container(String name, String since, String summary, List<Command> subcommands) {
        return new Command(
                name,
                -2,
                EnumSet.noneOf(Flag.class),
                KeyPositions.NONE,
                Set.of(),
                since,
                summary,
                List.copyOf(subcommands),
                call -> call.fail("ERR wrong number of arguments for '" + name + "' command"));
    }

    /** Defines the {@code HELP} subcommand of a container command. */
    public static Command help(String name, String since, String... lines) {
        List<Reply> all = new ArrayList<>();
        all.add(new Reply.Simple(
                name.toUpperCase(Locale.ROOT) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
        Arrays.stream(lines).map(Reply.Simple::new).forEach(all::add);
        all.add(new Reply.Simple("HELP"));
        all.add(new Reply.Simple("    Prints this help."));
        Reply page = new Reply.Array(List.copyOf(all));
        return keyless(name + "|help", 2, since, "Lists the subcommands.", call -> call.reply(page));
    }

    /** Returns a copy of this container command that can also run without a subcommand. */
    public Command withDefaultHandler(Handler defaultHandler) {
        return new Command(name, -1, flags, keys, permissions, since, summary, subcommands, defaultHandler);
    }

    /** Returns a copy with additional flags. */
    public Command with(Flag... more) {
        Set<Flag> all = EnumSet.noneOf(Flag.class);
        all.addAll(flags);
        all.addAll(List.of(more));
        return new Command(name, arity, all, keys, permissions, since, summary, subcommands, handler);
    }

    /**
     * Returns a copy that scripts cannot call, including its subcommands other than {@code HELP}. Use it for commands
     * that change the connection or the node, because a script may run several times and on any thread.
     */
    public Command notInScripts() {
        List<Command> restricted = subcommands.stream()
                .map(each -> each.name.endsWith("|help") ? each : each.notInScripts())
                .toList();
        Command copy = new Command(name, arity, flags, keys, permissions, since, summary, restricted, handler);
        return requiresSubcommand() ? copy : copy.with(Flag.NOSCRIPT);
    }

    /** Returns a copy of this command with the handler that {@code wrapper} creates for it. */
    public Command wrappedBy(Function<Command, Handler> wrapper) {
        return new Command(name, arity, flags, keys, permissions, since, summary, subcommands, wrapper.apply(this));
    }

    /** Returns a copy of this container command in which {@code change} has replaced each subcommand. */
    public Command withSubcommands(UnaryOperator<Command> change) {
        return new Command(
                name,
                arity,
                flags,
                keys,
                permissions,
                since,
                summary,
                subcommands.stream().map(change).toList(),
                handler);
    }

    /** Returns whether this is a container command that requires a subcommand. */
    public boolean requiresSubcommand() {
        return !subcommands.isEmpty() && arity < -1;
    }

    /** Returns whether an argument count, including the command name, satisfies the arity. */
    public boolean acceptsArgumentCount(int count) {
        return arity >= 0 ? count == arity : count >= -arity;
    }

    /** Returns whether the command runs a Lua script or function. */
    public boolean isScript() {
        return keys.count() != 0 && (name.startsWith("eval") || name.startsWith("fcall"));
    }

    /** Returns whether the command never modifies keys. */
    public boolean isReadOnly() {
        return !flags.contains(Flag.WRITE) && !flags.contains(Flag.MAY_REPLICATE);
    }
}
