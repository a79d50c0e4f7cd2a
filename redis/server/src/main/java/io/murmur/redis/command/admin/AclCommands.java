package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandRights;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelWords;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.monitor.AclLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.security.Security;
import io.murmur.security.User;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** ACL: users and what they may do. They are in a file that operators write; the commands tell of it. */
public final class AclCommands implements CommandGroup {

    /** The only user where nobody has to say who he is. */
    private static final String DEFAULT_USER = "default";

    private static final int MAX_BITS = 4096;
    private static final int USUAL_BITS = 256;
    private static final int USUAL_COUNT = 10;

    /** As {@link CommandCall#work} counts it: for each user all commands are looked at. */
    private static final long WORK_OF_USER = 50_000;

    private static final String BAD_BITS =
            "ERR ACL GENPASS argument must be the number of bits for the output password," + " a positive number up to "
                    + MAX_BITS;

    private final Supplier<Commands> commands;
    private final Supplier<Statistics> statistics;
    private final CommandRights.CacheLookup host;
    private final @Nullable Security security;
    private final SecureRandom random = new SecureRandom();

    /**
     * @param commands asked when a command comes
     * @param statistics asked when a command comes
     * @param host knows the caches of keys
     * @param security null where whoever comes may do anything
     */
    public AclCommands(
            Supplier<Commands> commands,
            Supplier<Statistics> statistics,
            CommandRights.CacheLookup host,
            @Nullable Security security) {
        this.commands = commands;
        this.statistics = statistics;
        this.host = host;
        this.security = security;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "acl",
                "6.0.0",
                "Users, and what they may do.",
                List.of(
                        forAll("whoami", 2, "Which user this connection is.", this::whoAmI),
                        forAll("cat", -2, "The categories of commands, or the commands of one.", this::categories),
                        forAll("genpass", -2, "Makes a password that nobody can guess.", this::password),
                        forAdmins("users", 2, "The names of users.", this::names),
                        forAdmins("list", 2, "What each user may do, in lines.", this::list),
                        forAdmins(
                                "getuser", 3, "What a user may do with every cache, and with single ones.", this::user),
                        forAdmins("dryrun", -4, "Whether a user may run a command, without running it.", this::dryRun),
                        forAdmins("log", -2, "Who was refused what at this node.", this::log),
                        forAdmins("load", 2, "Has this node read the file of users now.", this::load),
                        forAdmins("save", 2, "Refused: users are in a file.", this::refuseChange),
                        forAdmins("setuser", -3, "Refused: users are in a file.", this::refuseChange),
                        forAdmins("deluser", -3, "Refused: users are in a file.", this::refuseChange),
                        Command.help(
                                "acl",
                                "6.0.0",
                                "CAT [<category>]",
                                "    List the categories of commands, or the commands of one.",
                                "DRYRUN <username> <command> [<arg> ...]",
                                "    Tell whether the user may run the command, without running it.",
                                "GENPASS [<bits>]",
                                "    Make a password of 256 bits, or of as many as are said.",
                                "GETUSER <username>",
                                "    Tell what the user may do.",
                                "LIST",
                                "    Tell what each user may do.",
                                "LOAD",
                                "    Read the file of users now. Without it a change counts within some seconds.",
                                "LOG [<count> | RESET]",
                                "    Show who was refused what, or forget it.",
                                "USERS",
                                "    List the names of users.",
                                "WHOAMI",
                                "    Return the user of this connection."))));
    }

    private static Command forAll(String name, int arity, String summary, Command.Handler handler) {
        return Command.plain("acl|" + name, arity, "6.0.0", summary, handler).with(Flag.NOSCRIPT);
    }

    private static Command forAdmins(String name, int arity, String summary, Command.Handler handler) {
        return forAll(name, arity, summary, handler).with(Flag.ADMIN);
    }

    private static CommandRefusal wrongNumber(CommandRequest request) {
        return new CommandRefusal(
                "ERR unknown subcommand or wrong number of arguments for '" + request.clipped(1) + "'. Try ACL HELP.");
    }

    // ---- for all

    private void whoAmI(CommandCall call) {
        User user = call.session().user();
        call.answer(Reply.bulk(user == null ? DEFAULT_USER : user.name()));
    }

    private void categories(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw wrongNumber(request);
        }
        if (request.size() == 2) {
            call.answer(bulks(CommandCategories.NAMES));
            return;
        }
        String category = request.text(2).toLowerCase(Locale.ROOT);
        if (!CommandCategories.NAMES.contains(category)) {
            throw new CommandRefusal("ERR Unknown category '" + request.clipped(2) + "'");
        }
        Commands all = commands.get();
        call.answer(bulks(all.allWithSubcommands().stream()
                .filter(command -> CommandCategories.of(command, all).contains("@" + category))
                .map(Command::name)
                .toList()));
    }

    private static Reply bulks(List<String> texts) {
        return new Reply.Items(texts.stream().map(Reply::bulk).toList());
    }

    private void password(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw wrongNumber(request);
        }
        long bits = request.size() == 3 ? request.integer(2) : USUAL_BITS;
        if (bits < 1 || bits > MAX_BITS) {
            throw new CommandRefusal(BAD_BITS);
        }
        int digits = (int) (bits + 3) / 4;
        byte[] secret = new byte[(digits + 1) / 2];
        random.nextBytes(secret);
        call.answer(Reply.bulk(HexFormat.of().formatHex(secret).substring(0, digits)));
    }

    // ---- what others may do

    private void names(CommandCall call) {
        call.answer(bulks(
                security == null
                        ? List.of(DEFAULT_USER)
                        : security.users().all().stream().map(User::name).toList()));
    }

    private void list(CommandCall call) {
        if (security == null) {
            call.answer(bulks(List.of("user " + DEFAULT_USER + " on nopass " + AclRules.EVERYTHING.text())));
            return;
        }
        List<User> users = security.users().all();
        call.work(
                users.size() * WORK_OF_USER,
                () -> bulks(users.stream().map(this::line).toList()),
                call::answer);
    }

    private String line(User user) {
        StringBuilder line = new StringBuilder("user " + user.name() + " on ")
                .append(ofAllCaches(user).text());
        for (String cache : ownCaches(user)) {
            line.append(" (cache=")
                    .append(cache)
                    .append(' ')
                    .append(AclRules.of(user, cache, commands.get()).text())
                    .append(')');
        }
        return line.toString();
    }

    private AclRules ofAllCaches(User user) {
        return AclRules.of(user, User.ANY_CACHE, commands.get());
    }

    /** Returns the caches on which a user has rights beyond those on every cache. */
    private static List<String> ownCaches(User user) {
        return user.rights().keySet().stream()
                .filter(cache -> !cache.equals(User.ANY_CACHE))
                .sorted()
                .toList();
    }

    private void user(CommandCall call) {
        String name = call.request().text(2);
        if (security == null) {
            call.answer(
                    name.equals(DEFAULT_USER)
                            ? user(List.of("on", "nopass"), AclRules.EVERYTHING, List.of())
                            : Reply.NIL);
            return;
        }
        User user = security.users().named(name);
        if (user == null) {
            call.answer(Reply.NIL);
            return;
        }
        List<Reply> selectors = new ArrayList<>();
        for (String cache : ownCaches(user)) {
            AclRules rules = AclRules.of(user, cache, commands.get());
            selectors.add(new Reply.Pairs(List.of(
                    ServerWords.pair("commands", Reply.bulk(rules.commands())),
                    ServerWords.pair("keys", Reply.bulk(rules.keys())),
                    ServerWords.pair("channels", Reply.bulk(AclRules.CHANNELS)),
                    ServerWords.pair("cache", Reply.bulk(cache)))));
        }
        call.answer(user(List.of("on"), ofAllCaches(user), selectors));
    }

    /** Without the hashes of passwords, which are nobody's business. */
    private static Reply user(List<String> flags, AclRules rules, List<Reply> selectors) {
        return new Reply.Pairs(List.of(
                ServerWords.pair(
                        "flags",
                        new Reply.Distinct(flags.stream().map(Reply::bulk).toList())),
                ServerWords.pair("passwords", Reply.NONE),
                ServerWords.pair("commands", Reply.bulk(rules.commands())),
                ServerWords.pair("keys", Reply.bulk(rules.keys())),
                ServerWords.pair("channels", Reply.bulk(AclRules.CHANNELS)),
                ServerWords.pair("selectors", new Reply.Items(selectors))));
    }

    private void dryRun(CommandCall call) {
        String name = call.request().text(2);
        User user = security == null ? null : security.users().named(name);
        if (user == null && !(security == null && name.equals(DEFAULT_USER))) {
            throw new CommandRefusal("ERR User '" + call.request().clipped(2) + "' not found");
        }
        CommandRequest asked = LevelWords.behind(call.request().from(3));
        if (commands.get().named(asked.name()) == null) {
            throw new CommandRefusal("ERR Command '" + asked.clipped(0) + "' not found");
        }
        Command command = commands.get().of(asked);
        String cache = CommandRights.cache(host, call.session(), command, asked).name();
        String refusal = user == null ? null : CommandRights.refusal(command, user, cache);
        call.answer(refusal == null ? Reply.OK : Reply.bulk(refusal));
    }

    // ---- ACL LOG

    private void log(CommandCall call) {
        CommandRequest request = call.request();
        AclLog log = statistics.get().watch().aclLog();
        if (request.size() > 3) {
            throw wrongNumber(request);
        }
        if (request.size() == 3 && request.is(2, "reset")) {
            log.clear();
            call.answer(Reply.OK);
            return;
        }
        long count = request.size() == 3 ? request.integer(2) : USUAL_COUNT;
        long now = System.currentTimeMillis();
        call.answer(new Reply.Items(log.latest(Math.max(0, count)).stream()
                .map(entry -> row(entry, now))
                .toList()));
    }

    private static Reply row(AclLog.Entry entry, long nowMillis) {
        return new Reply.Pairs(List.of(
                ServerWords.pair("count", Reply.number(entry.count())),
                ServerWords.pair("reason", Reply.bulk(entry.reason())),
                ServerWords.pair("context", Reply.bulk(entry.context())),
                ServerWords.pair("object", Reply.bulk(entry.object())),
                ServerWords.pair("username", Reply.bulk(entry.user())),
                ServerWords.pair("age-seconds", new Reply.Real((nowMillis - entry.updatedMillis()) / 1000.0)),
                ServerWords.pair("client-info", Reply.bulk(entry.client())),
                ServerWords.pair("entry-id", Reply.number(entry.id())),
                ServerWords.pair("timestamp-created", Reply.number(entry.createdMillis())),
                ServerWords.pair("timestamp-last-updated", Reply.number(entry.updatedMillis()))));
    }

    // ---- the file

    private void load(CommandCall call) {
        if (security == null) {
            throw new CommandRefusal(noFile());
        }
        ServerWords.when(security.loadUsers(), call, problem -> {
            if (!problem.isEmpty()) {
                throw new CommandRefusal("ERR users stay as they were: " + problem);
            }
            call.answer(Reply.OK);
        });
    }

    private void refuseChange(CommandCall call) {
        call.refuse(
                security == null
                        ? noFile()
                        : "ERR users are in the file " + security.usersFile()
                                + ": change it there, on all nodes; './murmur user NAME' prints an entry for it");
    }

    private static String noFile() {
        return "ERR there is the user 'default' alone, who may do everything: with 'security: on' users are in the file of the"
                + " setting 'users'";
    }
}
