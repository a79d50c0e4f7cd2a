package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Payload that a server has written.
 *
 * @param commands by which the key {@code k} gets the same value
 */
public record WrittenPayload(String server, List<String> commands, byte[] bytes) {

    /** Returns those of all types and encodings. */
    public static Stream<WrittenPayload> all() throws IOException {
        try (InputStream file = WrittenPayload.class.getResourceAsStream("/dump-payloads.txt")) {
            return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" \\| "))
                    .map(parts -> new WrittenPayload(
                            parts[0],
                            List.of(parts[1].split(" ; ")),
                            HexFormat.of().parseHex(parts[2])));
        }
    }

    @Override
    public String toString() {
        return server + ", " + commands;
    }
}
