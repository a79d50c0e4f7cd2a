package io.murmur.redis.session;

import com.google.common.base.Preconditions;
import io.murmur.model.KeyEvent;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command.Access;
import io.murmur.redis.session.Command.Flag;
import io.murmur.security.Permission;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringTokenizer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the resource {@code commands.txt}, which declares each supported command in one row and describes the columns.
 * The commands of this class have no implementation; each server binds its own handlers to them. Thread-safe.
 */
public final class CommandTable {

    private static final Command.Handler UNBOUND = call -> {
        throw new IllegalStateException(
                "no handler for the command " + call.request().name());
    };

    private static final Map<String, Command> ROWS = parse(TextResource.read(CommandTable.class, "commands.txt"));

    private CommandTable() {}

    /** Returns all commands and subcommands, in the order of the table. */
    public static Collection<Command> rows() {
        return ROWS.values();
    }

    /**
     * Returns the command with a lower-case name such as {@code get} or {@code config|get}.
     *
     * @throws IllegalArgumentException if it has no row
     */
    public static Command get(String name) {
        Command command = ROWS.get(name);
        if (command == null) {
            throw new IllegalArgumentException("commands.txt has no row for " + name);
        }
        return command;
    }

    /** Returns the command or subcommand that a request names, or null if it is unknown. */
    public static @Nullable Command find(CommandRequest request) {
        Command command = ROWS.get(request.name());
        return command != null && command.isContainer() && request.size() > 1
                ? ROWS.get(command.name() + "|" + request.text(1).toLowerCase(Locale.ROOT))
                : command;
    }

    /**
     * Parses a table, and returns its commands by name.
     *
     * @throws IllegalArgumentException if a row is malformed or repeated
     */
    static Map<String, Command> parse(String table) {
        Map<String, Command> rows = new LinkedHashMap<>();
        TextResource.sections(table).forEach((group, lines) -> {
            for (int index = 0; index < lines.size(); index++) {
                try {
                    Command command =
                            parseRow(group, lines.get(index), index + 1 < lines.size() ? lines.get(index + 1) : "");
                    Preconditions.checkArgument(rows.put(command.name(), command) == null, "duplicate name");
                } catch (RuntimeException e) {
                    throw new IllegalArgumentException("invalid row in commands.txt: " + lines.get(index), e);
                }
            }
        });
        return Collections.unmodifiableMap(rows);
    }

    private static Command parseRow(String group, String row, String nextRow) {
        StringTokenizer columns = new StringTokenizer(row, " ");
        String name = columns.nextToken();
        int arity = Integer.parseInt(columns.nextToken());
        KeyPositions keys = KeyPositions.parse(columns.nextToken(), arity);
        Access access = access(columns.nextToken());
        Set<Flag> flags = EnumSet.noneOf(Flag.class);
        for (String flag : items(columns.nextToken())) {
            flags.add(Flag.valueOf(flag.toUpperCase(Locale.ROOT)));
        }
        List<String> categories = items(columns.nextToken());
        List<KeyspaceEvent> events = events(columns.nextToken());
        String version = columns.nextToken();
        String since = version.equals("-") ? "" : version;
        String summary = columns.nextToken("\n").strip();
        boolean isContainer = nextRow.startsWith(name + "|");
        return new Command(
                name, arity, flags, keys, access, categories, events, group, since, summary, isContainer, UNBOUND);
    }

    private static List<String> items(String column) {
        return column.equals("-") ? List.of() : List.of(column.split(","));
    }

    private static Access access(String column) {
        if (column.equals("any")) {
            return new Access(EnumSet.of(Permission.READ), Set.of(), Set.of());
        }
        String[] items = column.split(",", 2);
        Set<Permission> firstKey = permissions(items[0]);
        Set<Permission> otherKeys = permissions(items[items.length - 1]);
        Set<Permission> cache = EnumSet.copyOf(firstKey);
        cache.addAll(otherKeys);
        return new Access(cache, firstKey, otherKeys);
    }

    private static EnumSet<Permission> permissions(String text) {
        return switch (text) {
            case "-" -> EnumSet.noneOf(Permission.class);
            case "r" -> EnumSet.of(Permission.READ);
            case "w" -> EnumSet.of(Permission.WRITE);
            case "rw" -> EnumSet.of(Permission.READ, Permission.WRITE);
            default -> throw new IllegalArgumentException("unknown access: " + text);
        };
    }

    private static List<KeyspaceEvent> events(String column) {
        if (column.equals("-") || column.equals("*")) {
            return List.of();
        }
        String[] kindAndNames = column.split(":", 2);
        KeyEvent kind = KeyEvent.valueOf(kindAndNames[0].toUpperCase(Locale.ROOT));
        return items(kindAndNames[1]).stream()
                .map(name -> new KeyspaceEvent(kind, name))
                .toList();
    }
}
