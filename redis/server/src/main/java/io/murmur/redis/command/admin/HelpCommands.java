package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.TextResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Implements the {@code HELP} subcommands, whose texts are in the resource {@code help.txt}. */
public final class HelpCommands implements CommandGroup {

    @Override
    public void register(CommandHandlers handlers) {
        TextResource.sections(TextResource.read(HelpCommands.class, "help.txt"))
                .forEach((name, lines) -> handlers.add(name + "|help", call -> call.reply(page(name, lines))));
    }

    private static Reply page(String name, List<String> lines) {
        List<String> page = new ArrayList<>();
        page.add(name.toUpperCase(Locale.ROOT) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
        page.addAll(lines);
        page.add("HELP");
        page.add("    Prints this help.");
        return Reply.arrayOf(page, Reply.Simple::new);
    }
}
