package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Redacts user names and passwords from command arguments for {@code SLOWLOG} and {@code MONITOR}. */
final class RedactedArguments {

    private static final byte[] REDACTED = "(redacted)".getBytes(US_ASCII);

    /** Matches the secret settings of Redis and Valkey, such as {@code requirepass}, even if Murmur rejects them. */
    private static final Pattern SECRET_SETTING =
            Pattern.compile("pass|auth|(master|primary)user", Pattern.CASE_INSENSITIVE);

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

    /** Redacts the two arguments after each AUTH, because a client name may be "auth" too, or the version be missing. */
    private static List<byte[]> ofHello(CommandRequest request) {
        List<byte[]> arguments = new ArrayList<>(request.arguments(0));
        for (int index = 2; index < request.size(); index++) {
            if (request.is(index - 1, "auth") || request.is(index - 2, "auth")) {
                arguments.set(index, REDACTED);
            }
        }
        return arguments;
    }

    private static List<byte[]> ofConfig(CommandRequest request) {
        for (int index = 2; index + 1 < request.size(); index++) {
            if (SECRET_SETTING.matcher(request.text(index)).find()) {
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
