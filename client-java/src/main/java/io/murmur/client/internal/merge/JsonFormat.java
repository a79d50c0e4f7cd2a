package io.murmur.client.internal.merge;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.internal.merge.ValueNode.Kind;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits JSON into its parts, and writes numbers and strings back exactly as they were. It needs no JSON library,
 * because the client does not know which one a codec uses. The codec has already validated the input.
 */
final class JsonFormat implements ValueFormat {

    private static final int MAX_DEPTH = 1000;

    /** Matches the next bracket or scalar, after any separators. */
    private static final Pattern TOKEN =
            Pattern.compile("\\G[\\s,:]*+(\"(?:[^\"\\\\]++|\\\\.)*+\"|[{}\\[\\]]|[^\\s,:{}\\[\\]\"]++)");

    private static final Pattern ESCAPE = Pattern.compile("\\\\(u....|.)");

    /** The default names of Jackson's type ids. Spring's serializer uses the first. */
    private static final Set<String> TYPE_IDS = Set.of("@type", "@class", "@c");

    private static final class JsonPart extends ValueNode {
        /** The scalar as it was written, or the opening bracket. */
        private final String token;

        /** The name of the property that has this value, as it was written and with its colon; otherwise empty. */
        private final String prefix;

        JsonPart(Kind kind, String label, String token, String prefix) {
            super(kind, label);
            this.token = token;
            this.prefix = prefix;
        }

        @Override
        boolean isNullOrZero() {
            return token.equals("null") || token.equals("0");
        }
    }

    @Override
    public ValueNode parse(byte[] bytes) {
        Matcher tokens = TOKEN.matcher(new String(bytes, StandardCharsets.UTF_8));
        ValueNode root = read(tokens, next(tokens), "", 0);
        checkArgument(!tokens.find(), "the JSON has trailing text");
        return root;
    }

    private static String next(Matcher tokens) {
        checkArgument(tokens.find(), "the JSON is incomplete");
        return tokens.group(1);
    }

    private static ValueNode read(Matcher tokens, String token, String prefix, int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("the JSON is nested too deeply");
        } else if (token.equals("{")) {
            return readObject(tokens, prefix, depth);
        } else if (!token.equals("[")) {
            return new JsonPart(Kind.SCALAR, unescape(token), token, prefix);
        }
        ValueNode array = new JsonPart(Kind.CONTAINER, token, token, prefix);
        for (String first = next(tokens); !first.equals("]"); first = next(tokens)) {
            array.elements().add(read(tokens, first, "", depth + 1));
        }
        return array;
    }

    private static ValueNode readObject(Matcher tokens, String prefix, int depth) {
        Map<String, ValueNode> properties = new LinkedHashMap<>();
        String type = "";
        for (String quoted = next(tokens); !quoted.equals("}"); quoted = next(tokens)) {
            String name = unquote(quoted);
            String first = next(tokens);
            if (TYPE_IDS.contains(name) && first.startsWith("\"")) {
                type = unquote(first);
                properties.put(name, new JsonPart(Kind.TYPE_ID, type, first, quoted + ":"));
            } else {
                properties.put(name, read(tokens, first, quoted + ":", depth + 1));
            }
        }
        ValueNode object = new JsonPart(ValueNode.kindOfClass(type), type, "{", prefix);
        object.properties().putAll(properties);
        return object;
    }

    private static String unquote(String token) {
        checkArgument(token.startsWith("\""), "a JSON property has no quoted name");
        return unescape(token.substring(1, token.length() - 1));
    }

    /** Resolves escape sequences, in which libraries differ. */
    private static String unescape(String text) {
        return text.indexOf('\\') < 0
                ? text
                : ESCAPE.matcher(text).replaceAll(escape -> Matcher.quoteReplacement(String.valueOf(charOf(escape))));
    }

    private static char charOf(MatchResult escape) {
        String code = escape.group(1);
        if (code.length() > 1) {
            return (char) Integer.parseInt(code.substring(1), 16);
        }
        int control = "bfnrt".indexOf(code);
        return control < 0 ? code.charAt(0) : "\b\f\n\r\t".charAt(control);
    }

    @Override
    public byte[] write(ValueNode root, Map<ValueNode, ValueNode> successors) {
        StringBuilder json = new StringBuilder();
        append((JsonPart) root, json);
        return json.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static void append(JsonPart part, StringBuilder json) {
        json.append(part.prefix).append(part.token);
        if (part.hasParts()) {
            boolean isArray = part.token.equals("[");
            String separator = "";
            for (ValueNode child : isArray ? part.elements() : part.properties().values()) {
                append((JsonPart) child, json.append(separator));
                separator = ",";
            }
            json.append(isArray ? ']' : '}');
        }
    }
}
