package io.murmur.testing.redis.differential;

import java.util.List;

/**
 * A command, or a few that belong together, such as a transaction.
 *
 * @param lane the number of the independent sequence; it is part of each key and selects the connection
 * @param isMalformed whether an argument is meant to be invalid
 */
public record Step(int lane, List<List<String>> commands, boolean isMalformed) {

    /** Returns the distinct keys that the commands name. */
    public List<String> keys() {
        return commands.stream()
                .flatMap(List::stream)
                .filter(word -> word.startsWith("{") && !word.contains("*"))
                .distinct()
                .toList();
    }

    /** Returns the command that a script runs from its arguments, or else {@code command} itself. */
    static List<String> unwrap(List<String> command) {
        boolean isScript =
                command.getFirst().startsWith("EVAL") || command.getFirst().startsWith("FCALL");
        return isScript && command.get(1).contains("unpack")
                ? command.subList(3 + Integer.parseInt(command.get(2)), command.size())
                : command;
    }
}
