package io.murmur.redis.command.admin;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.security.Authenticator.DEFAULT_USER;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ServerMode;
import io.murmur.security.Security;
import io.murmur.security.User;
import io.murmur.security.audit.AclLog;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements ACL. Users are defined in a file that operators edit, so subcommands that modify users are rejected. */
public final class AclCommands implements CommandGroup {

    private static final int MAX_BITS = 4096;
    private static final int DEFAULT_BITS = 256;
    private static final int DEFAULT_COUNT = 10;

    /** Estimated cost of checking all commands for one user, in the units of {@link CommandCall#compute}. */
    private static final long COST_PER_USER = 50_000;

    private static final String BAD_BITS =
            "ERR ACL GENPASS argument must be the number of bits for the output password," + " a positive number up to "
                    + MAX_BITS;

    private final Function<ServerMode, Commands> commands;
    private final AclLog aclLog;
    private final CommandPermissions.CacheLookup cacheLookup;
    private final @Nullable Security security;
    private final SecureRandom random = new SecureRandom();

    /**
     * Creates the ACL commands. The supplier is not called until a command runs.
     *
     * @param cacheLookup finds the cache of a key
     * @param security null if security is off
     */
    public AclCommands(
            Function<ServerMode, Commands> commands,
            AclLog aclLog,
            CommandPermissions.CacheLookup cacheLookup,
            @Nullable Security security) {
        this.commands = commands;
        this.aclLog = aclLog;
        this.cacheLookup = cacheLookup;
        this.security = security;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("acl|whoami", this::whoAmI);
        handlers.add("acl|cat", this::categories);
        handlers.add("acl|genpass", this::password);
        handlers.add("acl|users", this::names);
        handlers.add("acl|list", this::list);
        handlers.add("acl|getuser", this::user);
        handlers.add("acl|dryrun", this::dryRun);
        handlers.add("acl|log", this::log);
        handlers.add("acl|load", this::load);
        handlers.add("acl|save", this::rejectChange);
        handlers.add("acl|setuser", this::rejectChange);
        handlers.add("acl|deluser", this::rejectChange);
    }

    // ---- subcommands available to all users

    private void whoAmI(CommandCall call) {
        User user = call.session().user();
        call.reply(Reply.bulk(user == null ? DEFAULT_USER : user.name()));
    }

    private void categories(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandException.subcommandSyntax(request);
        }
        if (request.size() == 2) {
            call.reply(Reply.arrayOf(CommandCategories.NAMES, Reply::bulk));
            return;
        }
        String category = request.text(2).toLowerCase(Locale.ROOT);
        if (!CommandCategories.NAMES.contains(category)) {
            throw new CommandException("ERR Unknown category '" + request.truncated(2) + "'");
        }
        call.reply(Reply.arrayOf(
                known(call).allWithSubcommands().stream()
                        .filter(command -> CommandCategories.of(command).contains("@" + category))
                        .map(Command::name)
                        .toList(),
                Reply::bulk));
    }

    private void password(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandException.subcommandSyntax(request);
        }
        long bits = request.size() == 3 ? request.integer(2) : DEFAULT_BITS;
        check(bits >= 1 && bits <= MAX_BITS, BAD_BITS);
        int digits = (int) (bits + 3) / 4;
        byte[] secret = new byte[(digits + 1) / 2];
        random.nextBytes(secret);
        call.reply(Reply.bulk(HexFormat.of().formatHex(secret).substring(0, digits)));
    }

    // ---- inspecting users and permissions

    private void names(CommandCall call) {
        call.reply(describeUsers(DEFAULT_USER, User::name));
    }

    private void list(CommandCall call) {
        String anonymous = "user " + DEFAULT_USER + " on nopass " + AclRules.EVERYTHING.text();
        int count = security == null ? 0 : security.users().count();
        call.compute(count * COST_PER_USER, () -> describeUsers(anonymous, this::line), call::reply);
    }

    /** Returns one text for each user, starting with {@code anonymous} if clients need no login. */
    private Reply describeUsers(String anonymous, Function<User, String> describe) {
        Stream<String> first = Security.isAnonymousUser(security, DEFAULT_USER) ? Stream.of(anonymous) : Stream.empty();
        List<User> users = security == null ? List.of() : security.users().all();
        return Reply.arrayOf(Stream.concat(first, users.stream().map(describe)).toList(), Reply::bulk);
    }

    private String line(User user) {
        StringBuilder line = new StringBuilder("user " + user.name() + " on ")
                .append(globalRules(user).text());
        for (String cache : explicitCaches(user)) {
            line.append(" (cache=")
                    .append(cache)
                    .append(' ')
                    .append(AclRules.of(user, cache, commands.apply(ServerMode.STANDALONE))
                            .text())
                    .append(')');
        }
        return line.toString();
    }

    private AclRules globalRules(User user) {
        return AclRules.of(user, User.ANY_CACHE, commands.apply(ServerMode.STANDALONE));
    }

    /** Returns the caches that the user's permissions name explicitly. */
    private static List<String> explicitCaches(User user) {
        return user.permissions().keySet().stream()
                .filter(cache -> !cache.equals(User.ANY_CACHE))
                .sorted()
                .toList();
    }

    private void user(CommandCall call) {
        String name = call.request().text(2);
        if (Security.isAnonymousUser(security, name)) {
            call.reply(user(List.of("on", "nopass"), AclRules.EVERYTHING, List.of()));
            return;
        }
        User user = security == null ? null : security.users().named(name);
        if (user == null) {
            call.reply(Reply.NIL);
            return;
        }
        List<Reply> selectors = new ArrayList<>();
        for (String cache : explicitCaches(user)) {
            AclRules rules = AclRules.of(user, cache, commands.apply(ServerMode.STANDALONE));
            selectors.add(new Reply.Pairs(List.of(
                    CommandSupport.pair("commands", Reply.bulk(rules.commands())),
                    CommandSupport.pair("keys", Reply.bulk(rules.keys())),
                    CommandSupport.pair("channels", Reply.bulk(rules.channels())),
                    CommandSupport.pair("cache", Reply.bulk(cache)))));
        }
        call.reply(user(List.of("on"), globalRules(user), selectors));
    }

    /** Builds the ACL GETUSER reply. Password hashes are deliberately omitted. */
    private static Reply user(List<String> flags, AclRules rules, List<Reply> selectors) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair(
                        "flags",
                        new Reply.Distinct(flags.stream().map(Reply::bulk).toList())),
                CommandSupport.pair("passwords", Reply.EMPTY_ARRAY),
                CommandSupport.pair("commands", Reply.bulk(rules.commands())),
                CommandSupport.pair("keys", Reply.bulk(rules.keys())),
                CommandSupport.pair("channels", Reply.bulk(rules.channels())),
                CommandSupport.pair("selectors", new Reply.Array(selectors))));
    }

    private void dryRun(CommandCall call) {
        String name = call.request().text(2);
        User user = security == null ? null : security.users().named(name);
        if (user == null && !Security.isAnonymousUser(security, name)) {
            throw new CommandException("ERR User '" + call.request().truncated(2) + "' not found");
        }
        CommandRequest inner = LevelOptions.unwrap(call.request().from(3));
        if (known(call).named(inner.name()) == null) {
            throw new CommandException("ERR Command '" + inner.truncated(0) + "' not found");
        }
        Command command = known(call).of(inner);
        String cache = CommandPermissions.cache(cacheLookup, call.selectedCache(), command, inner)
                .name();
        AccessDenial denial = user == null ? null : CommandPermissions.denial(command, inner, user, cache);
        call.reply(denial == null ? Reply.OK : Reply.bulk(denial.explanation()));
    }

    // ---- ACL LOG

    private void log(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandException.subcommandSyntax(request);
        }
        if (request.size() == 3 && request.is(2, "reset")) {
            aclLog.clear();
            call.reply(Reply.OK);
            return;
        }
        long count = request.size() == 3 ? request.integer(2) : DEFAULT_COUNT;
        long now = System.currentTimeMillis();
        call.reply(Reply.arrayOf(aclLog.latest(Math.max(0, count)), entry -> row(entry, now)));
    }

    private static Reply row(AclLog.Denial entry, long nowMillis) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair("count", Reply.number(entry.count())),
                CommandSupport.pair("reason", Reply.bulk(entry.reason())),
                CommandSupport.pair("context", Reply.bulk(entry.context())),
                CommandSupport.pair("object", Reply.bulk(entry.object())),
                CommandSupport.pair("username", Reply.bulk(entry.user())),
                CommandSupport.pair("age-seconds", new Reply.Real((nowMillis - entry.updatedMillis()) / 1000.0)),
                CommandSupport.pair("client-info", Reply.bulk(entry.client())),
                CommandSupport.pair("entry-id", Reply.number(entry.id())),
                CommandSupport.pair("timestamp-created", Reply.number(entry.createdMillis())),
                CommandSupport.pair("timestamp-last-updated", Reply.number(entry.updatedMillis()))));
    }

    // ---- the users file

    private void load(CommandCall call) {
        if (security == null) {
            throw new CommandException(securityOffError());
        }
        CommandSupport.onResult(security.loadUsers(), call, problem -> {
            if (!problem.isEmpty()) {
                throw new CommandException("ERR users file not reloaded: " + problem);
            }
            call.reply(Reply.OK);
        });
    }

    private void rejectChange(CommandCall call) {
        call.fail(
                security == null
                        ? securityOffError()
                        : "ERR ACL cannot change users; use 'murmur user add', 'change' or 'remove'");
    }

    private static String securityOffError() {
        return "ERR security is off, so only the unrestricted user 'default' exists; to add users, set"
                + " 'security: on' and run 'murmur user add'";
    }

    private Commands known(CommandCall call) {
        return commands.apply(call.session().connection().mode());
    }
}
