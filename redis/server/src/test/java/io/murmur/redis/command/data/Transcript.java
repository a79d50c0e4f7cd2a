package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Verifies a transcript of commands and expected replies. */
public final class Transcript {

    public final CommandLine commands = new CommandLine();

    /** Runs each line that starts with {@code >}, and compares the reply with the next line. */
    public void check(String expected) {
        StringBuilder actual = new StringBuilder();
        for (String line : expected.lines().toList()) {
            if (line.startsWith("> ")) {
                actual.append(line)
                        .append('\n')
                        .append(commands.execute(line.substring(2)))
                        .append('\n');
            }
        }
        assertEquals(expected, actual.toString());
    }
}
