package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A DUMP payload recorded from a real server.
 *
 * @param commands commands that create the same value at key {@code k}
 */
public record RecordedPayload(String server, List<String> commands, byte[] bytes) {

    /** Returns the recorded payloads, which cover all types and encodings. */
    public static Stream<RecordedPayload> all() throws IOException {
        try (InputStream file = RecordedPayload.class.getResourceAsStream("/dump-payloads.txt")) {
            return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" \\| "))
                    .map(parts -> new RecordedPayload(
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
