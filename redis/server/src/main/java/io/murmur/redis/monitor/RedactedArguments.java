package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Redacts user names and passwords from command arguments for {@code SLOWLOG} and {@code MONITOR}. */
final class RedactedArguments {

    private static final byte[] REDACTED = "(redacted)".getBytes(US_ASCII);
    private static final Set<String> SECRET_SETTINGS = Set.of("requirepass", "masterauth", "masteruser");

    private RedactedArguments() {}

    static List<byte[]> of(ResolvedCommand command) {
        return of(command.command(), command.request());
    }

    static List<byte[]> of(Command command, CommandRequest request) {
        return switch (command.name()) {
            case "auth" -> redact(request, 1, request.size());
            case "acl|setuser" -> redact(request, 2, request.size());
            case "hello" -> ofHello(request);
            case "config|set" -> ofConfig(request);
            default -> request.arguments(0);
        };
    }

    private static List<byte[]> ofHello(CommandRequest request) {
        for (int index = 2; index < request.size(); index++) {
            if (request.is(index, "auth")) {
                return redact(request, index + 1, Math.min(index + 3, request.size()));
            }
        }
        return request.arguments(0);
    }

    private static List<byte[]> ofConfig(CommandRequest request) {
        for (int index = 2; index + 1 < request.size(); index += 2) {
            if (SECRET_SETTINGS.contains(request.text(index).toLowerCase(Locale.ROOT))) {
                return redact(request, index + 1, request.size());
            }
        }
        return request.arguments(0);
    }

    private static List<byte[]> redact(CommandRequest request, int from, int to) {
        List<byte[]> arguments = new ArrayList<>(request.arguments(0));
        arguments.subList(from, to).replaceAll(secret -> REDACTED);
        return arguments;
    }
}
