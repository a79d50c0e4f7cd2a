package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.admin.HelpCommands;
import io.murmur.redis.command.connection.TransactionCommands;
import io.murmur.redis.command.stream.StreamCommands;
import io.murmur.redis.keyspace.CallKeyspace;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.InMemoryKeyspace;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.script.LocalScriptCommands;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.QueuedCommands;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StubConnection;
import io.murmur.spi.timing.WaitRecorder;
import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs textual Redis commands against an in-memory keyspace and formats the replies as text. */
public final class CommandLine {

    /** The maximum size of a value. */
    public static final int MAX_BYTES = 1 << 20;

    public final InMemoryKeyspace keyspace;
    public final KeyWaiters waiters = new KeyWaiters(() -> 0, (watched, action) -> {});
    public BooleanSupplier hasGivenUp = () -> false;

    /** Decides whether the node has memory for a reply of a size. */
    public LongPredicate hasReplyMemory = bytes -> true;

    private final Commands commands;
    private final ClientSession session;

    public CommandLine() {
        this(CacheSettings.named("test"));
    }

    public CommandLine(CacheSettings cache) {
        this(new InMemoryKeyspace(), cache, MAX_BYTES);
    }

    /** Creates a session with another limit on the size of a value. */
    public CommandLine(int maxBytes) {
        this(new InMemoryKeyspace(), CacheSettings.named("test"), maxBytes);
    }

    /** Creates another session on an existing keyspace. */
    public CommandLine(InMemoryKeyspace keyspace) {
        this(keyspace, CacheSettings.named("test"), MAX_BYTES);
    }

    private CommandLine(InMemoryKeyspace keyspace, CacheSettings cache, int maxBytes) {
        this.keyspace = keyspace;
        Databases databases = new Databases(Caches.of(Map.of(cache.name(), cache)), name -> {
            throw new AssertionError("HeldKeyspace has only one database");
        });
        Keyspace keys = new CallKeyspace(keyspace, databases);
        CommandHandlers handlers = new CommandHandlers();
        handlers.addAll(List.of(
                new TransactionCommands(keys, Duration.ofMinutes(30)),
                LocalScriptCommands.of(keys),
                new StreamCommands(keys, waiters, MAX_BYTES),
                new HelpCommands()));
        handlers.addAll(DataCommands.of(keys, databases, maxBytes, waiters, key -> -1, new Random(3)));
        commands = new Commands(handlers.commands());
        DefaultEventLoop loop = new DefaultEventLoop(new DefaultThreadFactory("command-line", true));
        session = new ClientSession(1, loop, cache, new StubConnection() {
            @Override
            public boolean isAbandoned(long nowNanos) {
                return hasGivenUp.getAsBoolean();
            }

            @Override
            public boolean tryReserveReply(long bytes) {
                return hasReplyMemory.test(bytes);
            }

            @Override
            public ResolvedCommand resolve(CommandRequest request, CacheSettings keyCache) {
                return new ResolvedCommand(commands.of(request), request, Levels.CACHE_DEFAULTS, keyCache);
            }
        });
    }

    /**
     * Runs a space-separated command and returns its reply. Quoted arguments may contain spaces and escapes like
     * {@code \xff}.
     */
    public String execute(String line) {
        return text(send(new CommandRequest(words(line).toArray(new byte[0][]))));
    }

    /** Starts a command that blocks, and returns once it waits to be woken. */
    public CompletableFuture<String> block(String line) {
        CompletableFuture<String> result = new CompletableFuture<>();
        CommandRequest request = new CommandRequest(words(line).toArray(new byte[0][]));
        CommandCall call =
                new CommandCall(request, session, Levels.CACHE_DEFAULTS, reply -> result.complete(text(reply)));
        session.loop().submit(() -> commands.of(request).handler().run(call)).syncUninterruptibly();
        // Runs after the second attempt, which the command has scheduled without a delay.
        session.loop().schedule(() -> {}, 0, TimeUnit.MILLISECONDS).syncUninterruptibly();
        return result;
    }

    public Reply send(CommandRequest request) {
        List<Reply> replies = new ArrayList<>();
        CommandCall call = new CommandCall(request, session, Levels.CACHE_DEFAULTS, replies::add);
        try {
            Command command = commands.of(request);
            if (!QueuedCommands.tryQueue(session, command, request, replies::add)) {
                command.handler().run(call);
            }
        } catch (CommandException refusal) {
            replies.add(refusal.reply());
        }
        if (replies.size() != 1) {
            throw new AssertionError(replies.size() + " replies to " + request);
        }
        return replies.get(0);
    }

    public static List<byte[]> words(String line) {
        List<byte[]> words = new ArrayList<>();
        @Nullable StringBuilder word = null;
        boolean quoted = false;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (c == '"') {
                quoted = !quoted;
                word = word == null ? new StringBuilder() : word;
            } else if (c == ' ' && !quoted) {
                if (word != null) {
                    words.add(word.toString().getBytes(ISO_8859_1));
                }
                word = null;
            } else {
                word = word == null ? new StringBuilder() : word;
                if (quoted && line.startsWith("\\x", i)) {
                    word.append((char) Integer.parseInt(line.substring(i + 2, i + 4), 16));
                    i += 3;
                } else {
                    word.append(c);
                }
            }
        }
        if (word != null) {
            words.add(word.toString().getBytes(ISO_8859_1));
        }
        return words;
    }

    public static String text(Reply reply) {
        return switch (reply) {
            case Reply.Simple simple -> simple.text();
            case Reply.Failed failed -> "(error) " + failed.text();
            case Reply.Int number -> Long.toString(number.value());
            case Reply.Bulk bulk -> quoted(bulk.bytes());
            case Reply.Streamed streamed -> text(streamed);
            case Reply.NoReply ignored -> "";
            case Reply.Nil ignored -> "nil";
            case Reply.NilArray ignored -> "nil";
            case Reply.Array items -> list(items.items());
            case Reply.Distinct items -> list(items.items());
            case Reply.Push push -> list(push.items());
            case Reply.Series series -> list(series.replies());
            case Reply.Pairs pairs -> {
                List<Reply> items = new ArrayList<>();
                pairs.pairs().forEach(pair -> {
                    items.add(pair.getKey());
                    items.add(pair.getValue());
                });
                yield list(items);
            }
            case Reply.NestedPairs nested -> text(nested.asArray());
            case Reply.Rows rows ->
                list(rows.rows().stream().flatMap(List::stream).toList());
            case Reply.Real real -> "\"" + Reply.Real.text(real.value()) + "\"";
            case Reply.Decimal number -> '"' + number.text() + '"';
            case Reply.BigNumber number -> '"' + number.text() + '"';
            case Reply.Bool truth -> truth.value() ? "1" : "0";
            case Reply.Verbatim verbatim -> quoted(verbatim.text().getBytes(ISO_8859_1));
        };
    }

    /** Reads all parts, and checks that they have the announced size. */
    private static String text(Reply.Streamed streamed) {
        List<Reply> parts = new ArrayList<>();
        while (streamed.parts().hasNext()) {
            streamed.parts().next(WaitRecorder.NONE, parts::add);
            assertThat(parts.getLast()).isNotInstanceOf(Reply.Failed.class);
        }
        if (parts.getFirst() instanceof Reply.Bulk) {
            byte[] whole = Bytes.concat(
                    parts.stream().map(part -> ((Reply.Bulk) part).bytes()).toArray(byte[][]::new));
            assertThat(whole.length).isEqualTo(streamed.size());
            return quoted(whole);
        }
        List<? extends Reply> items = parts.stream()
                .flatMap(part -> Objects.requireNonNull(ReplyWriter.elementsOf(part, 2)).stream())
                .toList();
        boolean isFlattened = parts.getFirst() instanceof Reply.Pairs || parts.getFirst() instanceof Reply.Rows;
        assertThat(items.size()).isEqualTo(streamed.size() * (isFlattened ? 2 : 1));
        return list(items);
    }

    static String list(List<? extends Reply> items) {
        return items.stream().map(CommandLine::text).collect(Collectors.joining(", ", "[", "]"));
    }

    static String quoted(byte[] bytes) {
        StringBuilder text = new StringBuilder("\"");
        for (byte b : bytes) {
            if (b >= ' ' && b <= '~' && b != '"') {
                text.append((char) b);
            } else {
                text.append(String.format("\\x%02x", b & 0xFF));
            }
        }
        return text.append('"').toString();
    }
}
