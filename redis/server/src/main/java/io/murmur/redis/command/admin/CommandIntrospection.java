package io.murmur.redis.command.admin;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.model.Glob;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.KeyPositions;
import io.murmur.redis.session.ServerMode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements COMMAND and its subcommands, which describe the supported commands. */
public final class CommandIntrospection implements CommandGroup {

    /** Limits the reply size: a command's description is about 100 times as large as its name. */
    private static final int MAX_NAMES = 1024;

    private final Function<ServerMode, Commands> commands;

    /** Creates the commands. The function is not called until a command runs. */
    public CommandIntrospection(Function<ServerMode, Commands> commands) {
        this.commands = commands;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("command", call -> call.reply(Reply.arrayOf(known(call).all(), this::details)));
        handlers.add(
                "command|count",
                call -> call.reply(Reply.number(known(call).all().size())));
        handlers.add("command|info", this::info);
        handlers.add("command|docs", this::docs);
        handlers.add("command|list", this::list);
        handlers.add("command|getkeys", this::getKeys);
    }

    private Commands known(CommandCall call) {
        return commands.apply(call.session().connection().mode());
    }

    private void info(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            call.reply(Reply.arrayOf(known(call).all(), this::details));
            return;
        }
        checkNames(request);
        List<Reply> all = new ArrayList<>();
        for (int index = 2; index < request.size(); index++) {
            Command command = known(call).named(request.text(index).toLowerCase(Locale.ROOT));
            all.add(command == null ? Reply.NIL_ARRAY : details(command));
        }
        call.reply(new Reply.Array(all));
    }

    private static void checkNames(CommandRequest request) {
        if (request.size() - 2 > MAX_NAMES) {
            throw new CommandException("ERR too many command names; the limit is " + MAX_NAMES);
        }
    }

    private Reply details(Command command) {
        KeyPositions keys = command.keys();
        return Reply.array(
                Reply.bulk(command.name()),
                Reply.number(command.arity()),
                new Reply.Distinct(command.flags().stream()
                        .filter(Command.Flag::isReported)
                        .map(flag -> new Reply.Simple(flag.text()))
                        .toList()),
                Reply.number(keys.first()),
                Reply.number(keys.last()),
                Reply.number(keys.first() == 0 ? 0 : keys.step()),
                new Reply.Distinct(CommandCategories.of(command).stream()
                        .map(Reply.Simple::new)
                        .toList()),
                Reply.EMPTY_ARRAY,
                !keys.hasKeys() ? Reply.EMPTY_ARRAY : Reply.array(keySpecification(command)),
                Reply.arrayOf(subcommands(command), this::details));
    }

    private static List<Command> subcommands(Command command) {
        if (!command.isContainer()) {
            return List.of();
        }
        String prefix = command.name() + "|";
        return CommandTable.rows().stream()
                .filter(row -> row.name().startsWith(prefix))
                .toList();
    }

    private static Reply keySpecification(Command command) {
        String access = command.isReadOnly() ? "RO" : "RW";
        return new Reply.Pairs(List.of(
                CommandSupport.pair("flags", new Reply.Distinct(List.of(new Reply.Simple(access)))),
                CommandSupport.pair("begin_search", beginSearch(command)),
                CommandSupport.pair("find_keys", findKeys(command.keys()))));
    }

    private static Reply beginSearch(Command command) {
        KeyPositions keys = command.keys();
        if (keys.followStreamsKeyword()) {
            // The shortest request ends with the keyword, one key and one ID.
            int earliestIndex = -command.arity() - 3;
            return specification(
                    "keyword",
                    List.of(
                            CommandSupport.pair("keyword", Reply.bulk("STREAMS")),
                            CommandSupport.pair("startfrom", Reply.number(earliestIndex))));
        }
        Reply first = Reply.number(keys.first() == 0 ? keys.count() : keys.first());
        return specification("index", List.of(CommandSupport.pair("index", first)));
    }

    private static Reply findKeys(KeyPositions keys) {
        if (keys.followStreamsKeyword()) {
            return keyRange(-1, 1, 2);
        }
        if (keys.first() != 0) {
            return keyRange(keys.last() < 0 ? keys.last() : keys.last() - keys.first(), keys.step(), 0);
        }
        return specification(
                "keynum",
                List.of(
                        CommandSupport.pair("keynumidx", Reply.ZERO),
                        CommandSupport.pair("firstkey", Reply.ONE),
                        CommandSupport.pair("keystep", Reply.number(keys.step()))));
    }

    private static Reply keyRange(int last, int step, int limit) {
        return specification(
                "range",
                List.of(
                        CommandSupport.pair("lastkey", Reply.number(last)),
                        CommandSupport.pair("keystep", Reply.number(step)),
                        CommandSupport.pair("limit", Reply.number(limit))));
    }

    private static Reply specification(String type, List<Map.Entry<Reply, Reply>> fields) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair("type", Reply.bulk(type)), CommandSupport.pair("spec", new Reply.Pairs(fields))));
    }

    private void docs(CommandCall call) {
        CommandRequest request = call.request();
        checkNames(request);
        Collection<Command> wanted = known(call).all();
        if (request.size() > 2) {
            wanted = new ArrayList<>();
            for (int index = 2; index < request.size(); index++) {
                @Nullable
                Command command = known(call).named(request.text(index).toLowerCase(Locale.ROOT));
                if (command != null) {
                    wanted.add(command);
                }
            }
        }
        call.reply(docs(wanted));
    }

    private Reply docs(Collection<Command> all) {
        return new Reply.Pairs(all.stream()
                .map(command -> CommandSupport.pair(command.name(), doc(command)))
                .toList());
    }

    private Reply doc(Command command) {
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>();
        fields.add(CommandSupport.pair("summary", Reply.bulk(command.summary())));
        fields.add(CommandSupport.pair("since", Reply.bulk(command.since())));
        fields.add(CommandSupport.pair("group", Reply.bulk(command.group())));
        if (command.isContainer()) {
            fields.add(CommandSupport.pair("subcommands", docs(subcommands(command))));
        }
        return new Reply.Pairs(fields);
    }

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        Predicate<Command> filter = command -> true;
        if (request.size() > 2) {
            checkSyntax(request.size() == 5 && request.is(2, "filterby"));
            filter = filter(request);
        }
        call.reply(new Reply.Array(known(call).allWithSubcommands().stream()
                .filter(filter)
                .map(Command::name)
                .map(Reply::bulk)
                .toList()));
    }

    private Predicate<Command> filter(CommandRequest request) {
        if (request.is(3, "pattern")) {
            Glob pattern = CommandRequest.glob(request.argument(4));
            return command -> pattern.matches(command.name().getBytes(StandardCharsets.US_ASCII));
        }
        if (request.is(3, "aclcat")) {
            String category = "@" + request.text(4).toLowerCase(Locale.ROOT);
            return command -> CommandCategories.of(command).contains(category);
        }
        if (request.is(3, "module")) {
            return command -> false;
        }
        throw CommandException.syntax();
    }

    private void getKeys(CommandCall call) {
        CommandRequest inner = LevelOptions.unwrap(call.request().from(2));
        Command command = CommandTable.find(inner);
        if (command == null) {
            throw new CommandException("ERR Invalid command specified");
        }
        check(command.acceptsArgumentCount(inner.size()), "ERR Invalid number of arguments specified for command");
        List<byte[]> keys = command.keys().of(inner);
        if (keys.isEmpty() && !command.keys().hasKeys()) {
            throw new CommandException("ERR The command has no key arguments");
        }
        call.reply(Reply.arrayOf(keys, Reply.Bulk::new));
    }
}
