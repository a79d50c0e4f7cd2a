package io.murmur.redis.session;

/** Creates commands that are not in the {@link CommandTable}, or that differ from their row. */
public final class StubCommands {

    private StubCommands() {}

    /** Creates a command from the first columns of a row: name, arity, keys, access and flags. */
    public static Command of(String columns, Command.Handler handler) {
        return CommandTable.parse(columns + " - - - A stub.")
                .values()
                .iterator()
                .next()
                .withHandler(handler);
    }
}
