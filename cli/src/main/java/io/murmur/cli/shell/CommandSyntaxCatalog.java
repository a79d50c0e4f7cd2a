package io.murmur.cli.shell;

import io.murmur.model.Consistency;
import io.murmur.redis.session.TextResource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Command names and syntax for the shell's help, completion and hints. Immutable. */
final class CommandSyntaxCatalog {

    /**
     * Describes one command.
     *
     * @param name one or two upper-case words
     * @param syntax the arguments, such as {@code key value [NX | XX]}
     * @param summary one-line description, or empty if unknown
     */
    record CommandSyntax(String name, String syntax, String summary) {}

    /** Matches the literal keywords in a syntax string, as opposed to placeholders. */
    private static final Pattern TOKEN = Pattern.compile("(?<![a-z-])[A-Z][A-Z0-9-]*(?![a-z])");

    private static final Set<String> BEFORE_LEVELS = Set.of("READ", "WRITE", "LEVEL", "\\LEVEL");

    private static final List<String> LEVELS =
            Arrays.stream(Consistency.Named.values()).map(Enum::name).toList();

    private static final List<CommandSyntax> SHELL_COMMANDS = List.of(
            new CommandSyntax("\\CONNECT", "host:port", ""),
            new CommandSyntax("\\HELP", "[command]", ""),
            new CommandSyntax("\\LEVEL", "[level | READ level WRITE level]", ""),
            new CommandSyntax("\\QUIT", "", ""),
            new CommandSyntax("\\TIMING", "[ON | OFF]", ""));

    private final SortedMap<String, CommandSyntax> entries;

    private CommandSyntaxCatalog(Collection<CommandSyntax> entries) {
        this.entries = new TreeMap<>();
        entries.forEach(entry -> this.entries.put(entry.name(), entry));
    }

    /** Loads the command list that is bundled with the shell. */
    static CommandSyntaxCatalog builtIn() {
        return ofLines(TextResource.read(CommandSyntaxCatalog.class, "commands.txt"));
    }

    /** Parses lines of the form {@code NAME | syntax}. */
    static CommandSyntaxCatalog ofLines(String text) {
        return new CommandSyntaxCatalog(text.lines()
                .map(line -> line.split(" *\\| *", 2))
                .map(parts -> new CommandSyntax(parts[0], parts[1], ""))
                .toList());
    }

    /**
     * Returns the commands in a {@code COMMAND DOCS} reply, or this instance if the reply lists none. Commands without
     * argument documentation keep their current syntax.
     */
    CommandSyntaxCatalog withServerDocs(ServerReply docs) {
        List<CommandSyntax> documented = new ArrayList<>();
        fields(docs).forEach((name, doc) -> addDocumented(name, fields(doc), documented));
        return documented.isEmpty() ? this : new CommandSyntaxCatalog(documented);
    }

    private void addDocumented(String name, Map<String, ServerReply> doc, List<CommandSyntax> documented) {
        String upper = name.toUpperCase(Locale.ROOT).replace('|', ' ');
        Map<String, ServerReply> subcommands = fields(doc.get("subcommands"));
        CommandSyntax known = entries.get(upper);
        String syntax = doc.get("arguments") instanceof ServerReply.ArrayReply arguments
                ? syntax(arguments.items(), " ")
                : known == null ? "" : known.syntax();
        if (subcommands.isEmpty() || known != null) {
            documented.add(new CommandSyntax(upper, syntax, text(doc.get("summary"))));
        }
        subcommands.forEach((sub, subDoc) -> addDocumented(sub, fields(subDoc), documented));
    }

    /** Converts a RESP3 map, or a RESP2 array of alternating keys and values, to a map. */
    private static Map<String, ServerReply> fields(@Nullable ServerReply reply) {
        Map<String, ServerReply> fields = new LinkedHashMap<>();
        if (reply instanceof ServerReply.MapReply pairs) {
            pairs.pairs().forEach(pair -> fields.put(text(pair.getKey()), pair.getValue()));
        } else if (reply instanceof ServerReply.ArrayReply items) {
            for (int i = 0; i + 1 < items.items().size(); i += 2) {
                fields.put(text(items.items().get(i)), items.items().get(i + 1));
            }
        }
        return fields;
    }

    private static String text(@Nullable ServerReply reply) {
        return switch (reply) {
            case ServerReply.Bulk bulk -> ShellWords.text(bulk.bytes());
            case ServerReply.Status status -> status.text();
            case null, default -> "";
        };
    }

    private static String syntax(List<ServerReply> arguments, String separator) {
        return arguments.stream().map(argument -> argument(fields(argument))).collect(Collectors.joining(separator));
    }

    private static String argument(Map<String, ServerReply> argument) {
        String type = text(argument.get("type"));
        String token = text(argument.get("token"));
        List<ServerReply> parts =
                argument.get("arguments") instanceof ServerReply.ArrayReply items ? items.items() : List.of();
        Set<String> flags = new LinkedHashSet<>();
        if (argument.get("flags") instanceof ServerReply.Sequence items) {
            items.items().forEach(flag -> flags.add(text(flag)));
        }
        boolean isOptional = flags.contains("optional");
        String rendered = switch (type) {
            case "pure-token" -> token;
            case "oneof" -> isOptional ? syntax(parts, " | ") : "<" + syntax(parts, " | ") + ">";
            case "block" -> syntax(parts, " ");
            default -> text(argument.get("name"));
        };
        if (!token.isEmpty() && !type.equals("pure-token")) {
            rendered = token + " " + rendered;
        }
        if (flags.contains("multiple")) {
            rendered = rendered + " [" + rendered + " ...]";
        }
        return isOptional ? "[" + rendered + "]" : rendered;
    }

    /** Returns the commands whose names start with these words. */
    List<CommandSyntax> find(List<String> words) {
        String name = String.join(" ", words).toUpperCase(Locale.ROOT);
        return entries.values().stream()
                .filter(entry -> entry.name().equals(name) || entry.name().startsWith(name + " "))
                .toList();
    }

    /** Returns the command that these words invoke, or null if it is unknown. */
    private @Nullable CommandSyntax entry(List<String> words) {
        List<String> upper = words.stream()
                .limit(2)
                .map(word -> word.toUpperCase(Locale.ROOT))
                .toList();
        for (int length = upper.size(); length > 0; length--) {
            String name = String.join(" ", upper.subList(0, length));
            for (CommandSyntax shellCommand : SHELL_COMMANDS) {
                if (shellCommand.name().equals(name)) {
                    return shellCommand;
                }
            }
            CommandSyntax entry = entries.get(name);
            if (entry != null) {
                return entry;
            }
        }
        return null;
    }

    /**
     * Returns the completions of the word being typed, in the case of that word or, if it is empty, of the command.
     *
     * @param before the preceding words
     * @param prefix the characters typed so far
     */
    List<String> completions(List<String> before, String prefix) {
        String upperPrefix = prefix.toUpperCase(Locale.ROOT);
        String model = prefix.isEmpty() && !before.isEmpty() ? before.get(0) : prefix;
        boolean isLowerCase = model.chars().anyMatch(Character::isLowerCase);
        return candidates(before).stream()
                .filter(candidate -> candidate.startsWith(upperPrefix))
                .map(candidate ->
                        isLowerCase || candidate.startsWith("\\") ? candidate.toLowerCase(Locale.ROOT) : candidate)
                .toList();
    }

    private Set<String> candidates(List<String> before) {
        Set<String> candidates = new LinkedHashSet<>();
        if (before.isEmpty()) {
            SHELL_COMMANDS.forEach(shellCommand -> candidates.add(shellCommand.name()));
            entries.keySet().forEach(name -> candidates.add(name.split(" ", 2)[0]));
            return candidates;
        }
        String first = before.get(0).toUpperCase(Locale.ROOT);
        String last = before.get(before.size() - 1).toUpperCase(Locale.ROOT);
        if (before.size() == 1) {
            entries.tailMap(first + " ").keySet().stream()
                    .takeWhile(name -> name.startsWith(first + " "))
                    .forEach(name -> candidates.add(name.substring(first.length() + 1)));
        }
        if ((first.equals("MURMUR") || first.equals("\\LEVEL")) && BEFORE_LEVELS.contains(last)) {
            candidates.addAll(LEVELS);
        }
        if (first.equals("\\HELP") && before.size() == 1) {
            entries.keySet().forEach(name -> candidates.add(name.split(" ", 2)[0]));
        }
        CommandSyntax entry = entry(before);
        if ((entry != null && candidates.isEmpty()) || first.equals("\\LEVEL")) {
            Matcher tokens = TOKEN.matcher(Objects.requireNonNull(entry).syntax());
            Set<String> typed =
                    before.stream().map(word -> word.toUpperCase(Locale.ROOT)).collect(Collectors.toSet());
            while (tokens.find()) {
                if (!typed.contains(tokens.group())) {
                    candidates.add(tokens.group());
                }
            }
        }
        return candidates;
    }

    /** Returns the syntax that remains after these words, or an empty string for an unknown command. */
    String hint(List<String> words) {
        CommandSyntax entry = entry(words);
        if (entry == null) {
            return "";
        }
        List<String> arguments =
                words.subList(Math.min(words.size(), entry.name().split(" ").length), words.size());
        List<String> parts = parts(entry.syntax());
        int position = 0;
        while (position < arguments.size() && !parts.isEmpty() && !parts.get(0).startsWith("[")) {
            parts.remove(0);
            position++;
        }
        for (String argument : arguments.subList(position, arguments.size())) {
            String typed = argument.toUpperCase(Locale.ROOT);
            parts.removeIf(part -> TOKEN.matcher(part)
                    .results()
                    .anyMatch(token -> token.group().equals(typed)));
        }
        return String.join(" ", parts);
    }

    /** Splits a syntax string at spaces, keeping bracketed groups together. */
    private static List<String> parts(String syntax) {
        List<String> parts = new ArrayList<>();
        StringJoiner part = new StringJoiner(" ");
        int depth = 0;
        for (String word : syntax.split(" ")) {
            depth += word.chars()
                    .map(c -> c == '[' || c == '<' ? 1 : c == ']' || c == '>' ? -1 : 0)
                    .sum();
            part.add(word);
            if (depth == 0) {
                if (part.length() > 0) {
                    parts.add(part.toString());
                }
                part = new StringJoiner(" ");
            }
        }
        return parts;
    }
}
