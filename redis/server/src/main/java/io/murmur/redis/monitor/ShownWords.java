package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Words of a command as others may see them: without names and passwords of users. */
final class ShownWords {

    private static final byte[] REDACTED = "(redacted)".getBytes(US_ASCII);
    private static final Set<String> SECRET_SETTINGS = Set.of("requirepass", "masterauth", "masteruser");

    private ShownWords() {}

    static List<byte[]> of(ResolvedCommand command) {
        CommandRequest request = command.request();
        return switch (command.command().name()) {
            case "auth" -> without(request, 1, request.size());
            case "acl|setuser" -> without(request, 2, request.size());
            case "hello" -> ofHello(request);
            case "config|set" -> ofConfig(request);
            default -> request.words(0);
        };
    }

    private static List<byte[]> ofHello(CommandRequest request) {
        for (int place = 2; place < request.size(); place++) {
            if (request.is(place, "auth")) {
                return without(request, place + 1, Math.min(place + 3, request.size()));
            }
        }
        return request.words(0);
    }

    private static List<byte[]> ofConfig(CommandRequest request) {
        for (int place = 2; place + 1 < request.size(); place += 2) {
            if (SECRET_SETTINGS.contains(request.text(place).toLowerCase(Locale.ROOT))) {
                return without(request, place + 1, request.size());
            }
        }
        return request.words(0);
    }

    private static List<byte[]> without(CommandRequest request, int from, int to) {
        List<byte[]> words = new ArrayList<>(request.words(0));
        words.subList(from, to).replaceAll(secret -> REDACTED);
        return words;
    }
}
