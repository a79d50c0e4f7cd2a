package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.simulation.listappend.ListOperation;
import io.murmur.simulation.listappend.ListTransaction;
import io.murmur.simulation.listappend.ListTransaction.Outcome;
import io.murmur.simulation.listappend.TransactionGenerator.Request;
import io.murmur.simulation.listappend.TransactionGenerator.Shape;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests on lists to the Redis port of one node, and records their history. Some of the keys that only grow are
 * Redis lists, and all other keys are strings. Not thread-safe.
 */
final class ListAppendClient implements AutoCloseable {

    /** Runs each argument as a command. */
    private static final String SCRIPT = """
            local replies = {}
            for index, command in ipairs(ARGV) do
              local words = {}
              for word in string.gmatch(command, '%S+') do words[#words + 1] = word end
              replies[index] = redis.call(unpack(words))
            end
            return replies
            """;

    /** An element of an array reply. */
    private static final Pattern ELEMENT = Pattern.compile("\\[[^]]*]|\"[^\"]*\"|\\w+");

    private static final long ORIGIN_NANOS = System.nanoTime();

    private final String name;
    private final int port;
    private final List<ListTransaction> history = new ArrayList<>();

    private @Nullable RespClient connection;

    /** The ways to send a request. */
    private enum Form {
        COMMAND,
        MSET,
        MGET,
        MULTI,
        EVAL,
        EVAL_WITHOUT_KEYS
    }

    private record Call(Request request, Form form, List<String[]> commands) {}

    ListAppendClient(String name, int port) {
        this.name = name;
        this.port = port;
    }

    List<ListTransaction> history() {
        return history;
    }

    /** Connects if necessary, and returns whether the node serves commands. */
    boolean connect() {
        try {
            if (connection == null) {
                connection = new RespClient(port);
                // A node that is starting either closes the connection or rejects commands.
                if (connection.run("GET unused").startsWith("(error) LOADING")) {
                    close();
                }
            }
            return connection != null;
        } catch (IOException e) {
            close();
            return false;
        }
    }

    /** Sends requests as one pipeline on the open connection, and returns how many have committed. */
    int run(List<Request> requests) {
        List<Call> calls = requests.stream().map(ListAppendClient::callOf).toList();
        RespClient client = Objects.requireNonNull(connection);
        long startNanos = now();
        int answered = 0;
        int committed = 0;
        try {
            for (Call call : calls) {
                for (String[] command : call.commands()) {
                    client.send(command);
                }
            }
            for (Call call : calls) {
                for (int queued = 1; queued < call.commands().size(); queued++) {
                    assertThat(client.receive()).isIn("OK", "QUEUED");
                }
                String reply = client.receive();
                Outcome outcome = outcomeOf(reply);
                record(call, startNanos, outcome, outcome == Outcome.COMMITTED ? results(call, reply) : null);
                answered++;
                committed += outcome == Outcome.COMMITTED ? 1 : 0;
            }
        } catch (IOException e) {
            calls.subList(answered, calls.size()).forEach(call -> record(call, startNanos, Outcome.UNKNOWN, null));
            close();
        }
        return committed;
    }

    private static long now() {
        return System.nanoTime() - ORIGIN_NANOS;
    }

    private static boolean isList(String key) {
        return key.endsWith("0") || key.endsWith("4");
    }

    private static Call callOf(Request request) {
        List<Form> forms = new ArrayList<>(List.of(Form.MULTI, Form.MULTI, Form.EVAL, Form.EVAL_WITHOUT_KEYS));
        switch (request.shape()) {
            case SINGLE, PLAIN_READ, PLAIN_WRITE -> forms = List.of(Form.COMMAND);
            case BLIND -> forms = List.of(Form.MSET);
            case READ_ONLY -> {
                if (request.keys().stream().noneMatch(ListAppendClient::isList)) {
                    forms.addAll(List.of(Form.MGET, Form.MGET, Form.MGET, Form.MGET));
                }
            }
            default -> {}
        }
        Form form = forms.get(ThreadLocalRandom.current().nextInt(forms.size()));
        List<String> lines = request.operations().stream()
                .map(operation -> commandOf(operation, request.shape() == Shape.SINGLE))
                .toList();
        return new Call(
                request,
                form,
                switch (form) {
                    case COMMAND -> split(lines.stream());
                    case MSET -> split(Stream.of(merge("MSET", lines)));
                    case MGET -> split(Stream.of(merge("MGET", lines)));
                    case MULTI ->
                        split(Stream.of(List.of("MULTI"), lines, List.of("EXEC"))
                                .flatMap(List::stream));
                    case EVAL -> eval(SCRIPT, request.keys(), lines);
                    case EVAL_WITHOUT_KEYS -> eval(SCRIPT, List.of(), lines);
                });
    }

    private static String commandOf(ListOperation operation, boolean isAtomic) {
        String key = operation.key();
        return switch (operation) {
            case ListOperation.Read ignored -> isList(key) ? "LRANGE " + key + " 0 -1" : "GET " + key;
            case ListOperation.Append append ->
                (isList(key) ? "RPUSH " : "APPEND ") + key + " " + ListOperation.encode(append.element());
            case ListOperation.Replace replace ->
                "SET " + key + " " + ListOperation.encode(replace.element()) + (isAtomic ? " KEEPTTL" : "");
            case ListOperation.Delete ignored -> "DEL " + key;
        };
    }

    /** Returns one command with the arguments of all the given commands. */
    private static String merge(String command, List<String> lines) {
        return lines.stream()
                .map(line -> line.substring(line.indexOf(' ')))
                .collect(Collectors.joining("", command, ""));
    }

    private static List<String[]> split(Stream<String> lines) {
        return lines.map(line -> line.split(" ")).toList();
    }

    private static List<String[]> eval(String script, List<String> keys, List<String> lines) {
        return List.<String[]>of(Stream.of(List.of("EVAL", script, String.valueOf(keys.size())), keys, lines)
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    private static Outcome outcomeOf(String reply) {
        if (!reply.contains("(error)")) {
            return Outcome.COMMITTED;
        }
        assertThat(reply).matches("\\(error\\) (CLUSTERDOWN|TRYAGAIN|TIMEOUT|PARTIAL|CLOCKDRIFT) .*");
        return reply.endsWith("the outcome is unknown") ? Outcome.UNKNOWN : Outcome.ABORTED;
    }

    /** Returns the operations of a committed call, with the results of its reads. */
    private static List<ListOperation> results(Call call, String reply) {
        List<ListOperation> results = new ArrayList<>(call.request().operations());
        if (call.form() != Form.MSET) {
            List<String> replies = call.form() == Form.COMMAND
                    ? List.of(reply)
                    : ELEMENT.matcher(reply.substring(1))
                            .results()
                            .map(MatchResult::group)
                            .toList();
            assertThat(replies).as(reply).hasSameSizeAs(results);
            for (int index = 0; index < results.size(); index++) {
                if (results.get(index) instanceof ListOperation.Read read) {
                    String text = replies.get(index).replaceAll("nil|\", \"|[\\[\\]\"]", "");
                    results.set(index, ListOperation.Read.of(read.key(), text));
                }
            }
        }
        return results;
    }

    private void record(Call call, long startNanos, Outcome outcome, @Nullable List<ListOperation> results) {
        List<ListOperation> all = results == null ? call.request().operations() : results;
        long endNanos = now();
        // A new connection can keep the name: it starts after the committed requests of the old one have ended.
        history.add(new ListTransaction(
                call.form() + " " + history.size() + " of " + name,
                // TCP may split a pipeline anywhere, so each request counts as its own packet.
                new ListTransaction.Position(List.of(name), history.size()),
                all,
                false,
                startNanos,
                endNanos,
                outcome));
    }

    @Override
    public void close() {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            connection = null;
        }
    }
}
