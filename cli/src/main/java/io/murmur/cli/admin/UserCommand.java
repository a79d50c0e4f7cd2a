package io.murmur.cli.admin;

import static io.murmur.model.Checks.checkArgument;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.LoginOptions;
import io.murmur.cli.common.Subcommand;
import io.murmur.protocol.WireCredentials;
import io.murmur.security.SecretHash;
import io.murmur.security.TextInput;
import io.murmur.security.User;
import io.murmur.security.Users;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code murmur user} subcommands. They hash passwords and tokens before sending them. */
@Command(
        name = "user",
        description = "List, add, change and remove the users of a cluster.",
        subcommands = {
            UserCommand.ListAll.class,
            UserCommand.Add.class,
            UserCommand.Change.class,
            UserCommand.Remove.class,
            UserCommand.Entry.class
        },
        footer = {"", "Example: ./murmur user add shop --right 'default=~shop:*' --channel '&shop.*'"})
public final class UserCommand extends Subcommand.Group {

    @Command(name = "list", description = "List the users of the cluster and of the node's users file.")
    static final class ListAll extends Subcommand {
        @Mixin
        private AdminHttpClient node = new AdminHttpClient();

        @Override
        public Integer call() throws IOException, InterruptedException {
            JsonNode users = node.get("/users");
            TextTable table = new TextTable("user", "source", "login", "rights", "channels");
            for (String source : List.of("file", "cluster")) {
                for (JsonNode user : users.path(source)) {
                    String name = user.path("name").asText();
                    String login = user.path("login").asText()
                            + (user.path("hasPrevious").asBoolean() ? " and previous" : "");
                    table.row(name, source, login, user.get("rights"), user.get("channels"));
                }
            }
            table.print(out());
            return 0;
        }
    }

    @Command(
            name = "add",
            description = "Add a user to all nodes. Reads a password from the terminal or standard input.")
    static final class Add extends Definition {
        @Mixin
        private AdminHttpClient node = new AdminHttpClient();

        @Override
        void run() throws IOException, InterruptedException {
            submit(node, fields(true, true).put("change", "add"), "added", err());
            token.ifPresent(out()::println);
        }
    }

    @Command(name = "change", description = "Replace a user's rights, channels, password or token, and keep the rest.")
    static final class Change extends Definition {
        @Mixin
        private AdminHttpClient node = new AdminHttpClient();

        @Option(names = "--new-password", description = "read a new password from the terminal or standard input")
        private boolean hasNewPassword;

        @Option(names = "--keep-previous", description = "also accept the replaced password or token, for a rotation")
        private boolean keepsPrevious;

        @Option(names = "--drop-previous", description = "end a rotation: accept only the newest password or token")
        private boolean dropsPrevious;

        @Override
        byte @Nullable [] currentSalt(String user) throws IOException, InterruptedException {
            for (JsonNode entry : node.get("/users").path("cluster")) {
                if (entry.path("name").asText().equals(user)) {
                    return entry.path("salt").binaryValue();
                }
            }
            return null;
        }

        @Override
        void run() throws IOException, InterruptedException {
            ObjectNode fields = fields(false, hasNewPassword);
            checkArgument(
                    !keepsPrevious || (!dropsPrevious && (hasNewPassword || token.isPresent())),
                    "--keep-previous needs a new password or token, and no --drop-previous");
            if (keepsPrevious || dropsPrevious) {
                fields.put("keepPrevious", keepsPrevious);
            }
            checkArgument(
                    fields.size() != 1 && !(hasNewPassword && token.isPresent()),
                    "pass --right, --channel, --drop-previous, or one of --new-password and --generate-token");
            // A change that times out may still replace the token, even that of the only administrator.
            token.ifPresent(out()::println);
            submit(node, fields.put("change", "change"), "changed", err());
        }
    }

    @Command(name = "remove", description = "Remove a user from all nodes, and close the user's connections.")
    static final class Remove extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "the user's name")
        private String name = "";

        @Mixin
        private AdminHttpClient node = new AdminHttpClient();

        @Override
        public Integer call() throws IOException, InterruptedException {
            submit(node, AdminHttpClient.changeRequest("remove").put("name", name), "removed", err());
            return 0;
        }
    }

    @Command(name = "entry", description = "Print an entry for a users file. Reads a password like 'add'.")
    static final class Entry extends Definition {
        @Option(
                names = "--users",
                paramLabel = "FILE",
                description = "the current users file, so that an unchanged password keeps its hash")
        private @Nullable Path file;

        @Override
        byte @Nullable [] currentSalt(String user) throws IOException {
            User current = file == null ? null : Users.read(file).named(user);
            return current != null && current.secret() instanceof SecretHash.OfPassword hash ? hash.salt() : null;
        }

        @Override
        void run() throws IOException, InterruptedException {
            // A JSON value is also valid YAML.
            out().println(fields(true, true).properties().stream()
                    .map(field -> field.getKey() + ": " + field.getValue())
                    .collect(Collectors.joining("\n  ", "- ", "")));
            token.ifPresent(token -> err().println("token (shown only once): " + token));
        }
    }

    /** Sends a change, and reports its outcome. Standard output is reserved for a generated token. */
    private static void submit(AdminHttpClient node, ObjectNode change, String outcome, PrintWriter err)
            throws IOException, InterruptedException {
        JsonNode unconfirmed = node.changeUsers("/users/changes", change).path("unconfirmed");
        err.println("user '" + change.path("name").asText() + "' was " + outcome);
        unconfirmed.forEach(name ->
                err.println("node '" + name.asText() + "' has not confirmed this, and applies it when it reconnects"));
    }

    /** A command with the options that define a user. */
    abstract static class Definition extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "the user's name")
        private String name = "";

        @Option(names = "--generate-token", description = "use a new token instead of a password, and print it once")
        private boolean generatesToken;

        @Option(
                names = "--right",
                paramLabel = "CACHE=RIGHT",
                description =
                        "grant read, write, monitor, admin or a key rule (~PATTERN, %%R~PATTERN, %%W~PATTERN) on a"
                                + " cache, or on * for all caches; repeatable (a new user's default: none)")
        private List<String> rights = new ArrayList<>();

        @Option(
                names = "--channel",
                paramLabel = "&PATTERN",
                description = "allow the channels that match; repeatable (default: all with read and write on *,"
                        + " otherwise none of applications)")
        private List<String> channels = new ArrayList<>();

        /** The token that {@link #fields} has generated. */
        Optional<String> token = Optional.empty();

        abstract void run() throws IOException, InterruptedException;

        /** Returns the salt of the password that is replaced, or null if there is none. */
        byte @Nullable [] currentSalt(String user) throws IOException, InterruptedException {
            return null;
        }

        @Override
        public Integer call() throws IOException, InterruptedException {
            try {
                run();
                return 0;
            } catch (IllegalArgumentException e) {
                err().println("murmur user: " + e.getMessage());
                return 2;
            }
        }

        /** Returns the options as the fields of an entry in the users file. */
        ObjectNode fields(boolean isNew, boolean readsPassword) throws IOException, InterruptedException {
            Map<String, List<String>> byCache = rightsByCache();
            // Rejects an invalid rule before a password is read.
            Users.user(Users.checkedName(name), SecretHash.OfToken.of(""), byCache, channels);
            ObjectNode fields = AdminHttpClient.JSON.createObjectNode().put("name", name);
            if (generatesToken) {
                token = Optional.of(SecretHash.OfToken.newToken());
                fields.put("token", SecretHash.OfToken.of(token.get()).text());
            } else if (readsPassword) {
                String password = readPassword();
                byte[] salt = currentSalt(name);
                SecretHash hash = salt == null
                        ? SecretHash.OfPassword.create(password)
                        : SecretHash.OfPassword.create(password, salt);
                fields.put("password", hash.text());
            }
            if (isNew || !rights.isEmpty()) {
                fields.putPOJO("rights", byCache);
            }
            if (isNew && rights.isEmpty()) {
                err().println("without --right, user '" + name + "' may use no cache");
            }
            return channels.isEmpty() ? fields : fields.putPOJO("channels", channels);
        }

        private Map<String, List<String>> rightsByCache() {
            Map<String, List<String>> byCache = new LinkedHashMap<>();
            for (String right : rights) {
                int equals = right.indexOf('=');
                checkArgument(
                        equals >= 0, "--right needs a cache and a right, such as orders=read, but was '%s'", right);
                byCache.computeIfAbsent(right.substring(0, equals), cache -> new ArrayList<>())
                        .add(right.substring(equals + 1));
            }
            return byCache;
        }

        /** Reads the new password. The launcher prompts for it on a terminal, and passes it as standard input. */
        private String readPassword() throws IOException {
            if (arguments().contains("--password-stdin")) {
                throw new IllegalArgumentException("standard input has the new password; log in with --password-file");
            }
            String line = LoginOptions.readPassword(TextInput.reader(System.in));
            if (line == null
                    || line.isEmpty()
                    || line.getBytes(StandardCharsets.UTF_8).length > WireCredentials.MAX_SECRET_BYTES) {
                throw new IllegalArgumentException(
                        "the password must be 1 to " + WireCredentials.MAX_SECRET_BYTES + " bytes long");
            }
            return line;
        }
    }
}
