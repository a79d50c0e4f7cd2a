package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelWords;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** COMMAND: which commands there are. */
public final class CommandPages implements CommandGroup {

    /** What is told of a command is a hundred times as long as its name. */
    private static final int MAX_NAMES = 1024;

    private final Supplier<Commands> commands;

    /** @param commands asked when a command comes */
    public CommandPages(Supplier<Commands> commands) {
        this.commands = commands;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        List<Command> subcommands = List.of(
                Command.plain(
                        "command|count",
                        2,
                        "2.8.13",
                        "How many commands there are.",
                        call -> call.answer(Reply.number(commands.get().all().size()))),
                Command.plain("command|info", -2, "2.8.13", "What clients have to know of commands.", this::info),
                Command.plain("command|docs", -2, "7.0.0", "What people have to know of commands.", this::docs),
                Command.plain("command|list", -2, "7.0.0", "The names of commands.", this::list),
                Command.plain("command|getkeys", -3, "2.8.13", "The keys of a command.", this::getKeys),
                Command.help(
                        "command",
                        "5.0.0",
                        "(no subcommand)",
                        "    Return details about all commands.",
                        "COUNT",
                        "    Return the total number of commands.",
                        "DOCS [<command-name> ...]",
                        "    Return documentation details about commands.",
                        "GETKEYS <full-command>",
                        "    Return the keys from a full command.",
                        "INFO [<command-name> ...]",
                        "    Return details about multiple commands.",
                        "LIST [FILTERBY PATTERN|ACLCAT|MODULE <value>]",
                        "    Return a list of command names."));
        return List.of(Command.holding("command", "2.8.13", "Which commands there are.", subcommands)
                .bare(call -> call.answer(new Reply.Items(
                        commands.get().all().stream().map(this::details).toList()))));
    }

    private void info(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            call.answer(new Reply.Items(
                    commands.get().all().stream().map(this::details).toList()));
            return;
        }
        checkNames(request);
        List<Reply> all = new ArrayList<>();
        for (int place = 2; place < request.size(); place++) {
            Command command = commands.get().named(request.text(place).toLowerCase(Locale.ROOT));
            all.add(command == null ? Reply.NIL_ITEMS : details(command));
        }
        call.answer(new Reply.Items(all));
    }

    private static void checkNames(CommandRequest request) {
        if (request.size() - 2 > MAX_NAMES) {
            throw new CommandRefusal("ERR more than " + MAX_NAMES + " names");
        }
    }

    private Reply details(Command command) {
        KeyPlaces keys = command.keys();
        return new Reply.Items(List.of(
                ServerWords.bulk(command.name()),
                Reply.number(command.arity()),
                new Reply.Distinct(command.flags().stream()
                        .map(flag -> new Reply.Simple(flag.text()))
                        .toList()),
                Reply.number(keys.first()),
                Reply.number(keys.last()),
                Reply.number(keys.step()),
                new Reply.Distinct(
                        categories(command).stream().map(Reply.Simple::new).toList()),
                Reply.NONE,
                !keys.areAny() ? Reply.NONE : new Reply.Items(List.of(keySpecification(command))),
                new Reply.Items(
                        command.subcommands().stream().map(this::details).toList())));
    }

    private Set<String> categories(Command command) {
        return CommandCategories.of(command, commands.get());
    }

    private static Reply keySpecification(Command command) {
        KeyPlaces keys = command.keys();
        int last = keys.last() < 0 ? keys.last() : keys.last() - keys.first();
        String access = command.isReadOnly() ? "RO" : "RW";
        boolean isCounted = keys.first() == 0;
        Reply places = isCounted
                ? specification(
                        "keynum",
                        List.of(
                                ServerWords.pair("keynumidx", Reply.ZERO),
                                ServerWords.pair("firstkey", Reply.ONE),
                                ServerWords.pair("keystep", Reply.number(keys.step()))))
                : specification(
                        "range",
                        List.of(
                                ServerWords.pair("lastkey", Reply.number(last)),
                                ServerWords.pair("keystep", Reply.number(keys.step())),
                                ServerWords.pair("limit", Reply.ZERO)));
        Reply first = Reply.number(isCounted ? keys.count() : keys.first());
        return new Reply.Pairs(List.of(
                ServerWords.pair("flags", new Reply.Distinct(List.of(new Reply.Simple(access)))),
                ServerWords.pair("begin_search", specification("index", List.of(ServerWords.pair("index", first)))),
                ServerWords.pair("find_keys", places)));
    }

    private static Reply specification(String type, List<Map.Entry<Reply, Reply>> what) {
        return new Reply.Pairs(List.of(
                ServerWords.pair("type", ServerWords.bulk(type)), ServerWords.pair("spec", new Reply.Pairs(what))));
    }

    private void docs(CommandCall call) {
        CommandRequest request = call.request();
        checkNames(request);
        Collection<Command> wanted = commands.get().all();
        if (request.size() > 2) {
            wanted = new ArrayList<>();
            for (int place = 2; place < request.size(); place++) {
                @Nullable
                Command command = commands.get().named(request.text(place).toLowerCase(Locale.ROOT));
                if (command != null) {
                    wanted.add(command);
                }
            }
        }
        call.answer(docs(wanted));
    }

    private Reply docs(Collection<Command> all) {
        return new Reply.Pairs(all.stream()
                .map(command -> ServerWords.pair(command.name(), doc(command)))
                .toList());
    }

    private Reply doc(Command command) {
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>();
        fields.add(ServerWords.pair("summary", ServerWords.bulk(command.summary())));
        fields.add(ServerWords.pair("since", ServerWords.bulk(command.since())));
        fields.add(ServerWords.pair(
                "group", ServerWords.bulk(commands.get().family(command).group())));
        if (!command.subcommands().isEmpty()) {
            fields.add(ServerWords.pair("subcommands", docs(command.subcommands())));
        }
        return new Reply.Pairs(fields);
    }

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        Predicate<Command> filter = command -> true;
        if (request.size() > 2) {
            if (request.size() != 5 || !request.is(2, "filterby")) {
                throw CommandRefusal.syntax();
            }
            filter = filter(request);
        }
        call.answer(new Reply.Items(commands.get().allWithSubcommands().stream()
                .filter(filter)
                .map(Command::name)
                .map(ServerWords::bulk)
                .toList()));
    }

    private Predicate<Command> filter(CommandRequest request) {
        if (request.is(3, "pattern")) {
            Glob pattern = new Glob(request.word(4));
            return command -> pattern.matches(command.name().getBytes(StandardCharsets.US_ASCII));
        }
        if (request.is(3, "aclcat")) {
            String category = "@" + request.text(4).toLowerCase(Locale.ROOT);
            return command -> categories(command).contains(category);
        }
        if (request.is(3, "module")) {
            return command -> false;
        }
        throw CommandRefusal.syntax();
    }

    private void getKeys(CommandCall call) {
        CommandRequest inner = LevelWords.behind(call.request().from(2));
        Command command = commands.get().named(inner.name());
        if (command != null && !command.subcommands().isEmpty() && inner.size() > 1) {
            command = commands.get().named(inner.name() + "|" + inner.text(1).toLowerCase(Locale.ROOT));
        }
        if (command == null) {
            throw new CommandRefusal("ERR Invalid command specified");
        }
        if (!command.takes(inner.size())) {
            throw new CommandRefusal("ERR Invalid number of arguments specified for command");
        }
        List<byte[]> keys = command.keys().of(inner);
        if (keys.isEmpty() && !command.keys().areAny()) {
            throw new CommandRefusal("ERR The command has no key arguments");
        }
        call.answer(new Reply.Items(keys.stream().map(Reply.Bulk::new).toList()));
    }
}
