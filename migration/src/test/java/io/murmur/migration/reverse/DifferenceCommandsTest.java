package io.murmur.migration.reverse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.migration.cluster.StoredState;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.HostAndPort;

/** Changes paged values at random, sends the differences to a real server, and compares the result with a copy. */
class DifferenceCommandsTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int ROUNDS = Integer.getInteger("rounds", 100);
    private static final long NOW = System.currentTimeMillis();
    private static final long HOUR = 3_600_000;

    private final Random random = new Random(SEED);
    private long nextId;
    private MemoryPages pages = newPages(TreeShape.TINY);
    private boolean hasFieldExpiry;
    private int fetchedPages;

    @TempDir
    Path folder;

    private enum Type {
        HASH,
        SET,
        SORTED_SET,
        LIST,
        STRING,
        STREAM
    }

    @Test
    @Tag("slow")
    void redis7EndsUpWithTheSameValues() throws IOException {
        compareOn(RedisRelease.REDIS_7_0);
    }

    @Tag("redis")
    @Tag("soak")
    @ParameterizedTest
    @EnumSource(names = {"REDIS_8_8", "VALKEY_9_1"})
    void laterReleasesEndUpWithTheSameValues(RedisRelease release) throws IOException {
        hasFieldExpiry = true;
        compareOn(release);
    }

    private void compareOn(RedisRelease release) throws IOException {
        DatabaseKey changed = new DatabaseKey(0, "changed".getBytes(UTF_8));
        DatabaseKey copied = new DatabaseKey(0, "copied".getBytes(UTF_8));
        try (RedisDeployment server = RedisDeployment.of(release, folder).standalone();
                RedisSource source = new RedisSource(new HostAndPort("127.0.0.1", server.master()), RedisLogin.NONE);
                RedisConnection connection =
                        source.connect(source.shards().getFirst().master());
                RedisDataset redis = new RedisDataset(source, KeyFilter.ALL);
                RedisMasters masters = new RedisMasters(source)) {
            masters.refresh();
            for (Type type : Type.values()) {
                TypedValue before = change(type, null, 300);
                redis.write(List.of(state(changed, before)));
                int replacements = 0;
                for (int round = 0; round < ROUNDS; round++) {
                    TypedValue after = before;
                    for (int commits = 1 + random.nextInt(round % 10 == 0 ? 40 : 3); commits > 0; commits--) {
                        after = change(type, after, 1 + random.nextInt(3));
                    }
                    List<byte[][]> commands = difference(changed, before, after);
                    if (commands == null) {
                        replacements++;
                        redis.write(List.of(state(changed, after)));
                    } else {
                        assertThat(masters.tryChange(changed, commands)).isTrue();
                    }
                    redis.write(List.of(state(copied, after)));
                    assertThat(content(connection, type, changed))
                            .as("%s in round %d with -Dseed=%d", type, round, SEED)
                            .isEqualTo(content(connection, type, copied));
                    before = after;
                }
                assertThat(replacements).as("replacements of a " + type).isLessThan(ROUNDS / 10);
            }
        }
    }

    @Test
    void costDoesNotDependOnTheSize() {
        pages = newPages(TreeShape.DEFAULT);
        DatabaseKey key = new DatabaseKey(0, new byte[1]);
        ElementList list = ElementList.empty(pages);
        ScoredMembers scores = ScoredMembers.empty(pages);
        List<ScoredMembers.Scored> members = new ArrayList<>();
        for (int i = 0; i < 50_000; i++) {
            list.push(word("element:" + i), false);
            members.add(new ScoredMembers.Scored(word("member:" + i), i));
        }
        scores.putAll(members);
        TypedValue listRoot = pages.store(list.encode());
        TypedValue scoresRoot = pages.store(scores.encode());
        int storedPages = pages.pages().size();

        int rounds = 200;
        int mostPages = 0;
        for (int i = 0; i < rounds; i++) {
            list = ElementList.of(cell(listRoot), NOW, pages);
            list.pop(true);
            list.push(word("new:" + i), false);
            scores = ScoredMembers.of(cell(scoresRoot), NOW, pages);
            scores.put(word("member:" + 97 * i), -i - 1);
            TypedValue nextList = pages.store(list.encode());
            TypedValue nextScores = pages.store(scores.encode());

            fetchedPages = 0;
            assertThat(difference(key, listRoot, nextList)).hasSize(2);
            assertThat(difference(key, scoresRoot, nextScores)).hasSize(1);
            mostPages = Math.max(mostPages, fetchedPages);
            listRoot = nextList;
            scoresRoot = nextScores;
        }
        assertThat(storedPages).isGreaterThan(700);
        assertThat(mostPages).isLessThan(50);
    }

    @Test
    void replacesValueOfAnotherCollection() {
        DatabaseKey key = new DatabaseKey(0, new byte[1]);
        TypedValue first = change(Type.LIST, null, 300);

        assertThat(difference(key, first, change(Type.LIST, null, 300))).isNull();
        assertThat(difference(key, first, TypedValue.string(new byte[1]))).isNull();
        assertThat(difference(key, first, first)).isEmpty();
    }

    @Test
    void replacesStreamWhoseDelayedEntriesHaveChanged() {
        TypedValue before = change(Type.STREAM, null, 50);
        EntryStream stream = EntryStream.of(cell(before), NOW, pages);
        stream.delayed().addAll(List.of(new StreamEntry(new StreamId(NOW, 0), List.of(new byte[1], new byte[1]))));

        assertThat(difference(new DatabaseKey(0, new byte[1]), before, pages.store(stream.encode())))
                .isNull();
    }

    /** Computes a difference with only the pages that it requests. */
    private @Nullable List<byte[][]> difference(DatabaseKey key, TypedValue before, TypedValue after) {
        MemoryPages fetched = newPages(TreeShape.DEFAULT);
        while (true) {
            try {
                return DifferenceCommands.between(key.name(), before, after, fetched);
            } catch (MissingPages e) {
                e.names().forEach(name -> fetched.add(Objects.requireNonNull(pages.page(name))));
                fetchedPages += e.names().size();
            }
        }
    }

    private MemoryPages newPages(TreeShape shape) {
        return new MemoryPages(shape, () -> new CollectionId(1, 1, ++nextId));
    }

    private RedisKeyState state(DatabaseKey key, TypedValue value) {
        return new StoredState(key, value, Cell.NEVER, 0).toRedis(pages, NOW);
    }

    private static Cell.Live cell(TypedValue value) {
        return new Cell.Live(Version.ZERO, Cell.NEVER, value);
    }

    // ---- random changes

    private TypedValue change(Type type, @Nullable TypedValue value, int count) {
        Cell.Live cell = value == null ? null : cell(value);
        StoredCollection collection = switch (type) {
            case HASH -> HashFields.of(cell, NOW, pages);
            case SET -> MemberSet.of(cell, NOW, pages);
            case SORTED_SET -> ScoredMembers.of(cell, NOW, pages);
            case LIST -> ElementList.of(cell, NOW, pages);
            case STRING -> StringValue.of(cell, pages);
            case STREAM -> EntryStream.of(cell, NOW, pages);
        };
        for (int i = 0; i < count; i++) {
            changeOnce(collection, collection.size() < 100 || random.nextBoolean());
        }
        TypedValue root = collection.encode();
        StoredRoot.of(root).inlinePages().forEach(pages::add);
        return random.nextBoolean() ? root : pages.store(root);
    }

    private void changeOnce(StoredCollection collection, boolean adds) {
        BinaryString name = word("name:" + random.nextInt(400));
        switch (collection) {
            case HashFields hash
            when adds ->
                hash.put(
                        name,
                        value().bytes(),
                        hasFieldExpiry && random.nextBoolean() ? NOW + HOUR + random.nextInt(9) : Cell.NEVER);
            case HashFields hash -> hash.remove(name);
            case MemberSet set when adds -> set.add(name);
            case MemberSet set -> set.remove(name);
            case ScoredMembers scores
            when adds ->
                scores.put(
                        name,
                        random.nextInt(20) == 0
                                ? Double.NEGATIVE_INFINITY
                                : Math.scalb(random.nextGaussian(), random.nextInt(-99, 99)));
            case ScoredMembers scores when random.nextInt(20) == 0 -> scores.removeRange(10, 30);
            case ScoredMembers scores -> scores.remove(name);
            case ElementList list -> changeList(list, adds);
            case StringValue string ->
                string.write(
                        random.nextInt(string.size() + 40),
                        random.nextInt(5) == 0 ? new byte[random.nextInt(600)] : value().bytes());
            case EntryStream stream -> changeStream(stream, adds);
            default -> throw new AssertionError(collection);
        }
    }

    private void changeList(ElementList list, boolean adds) {
        int count = random.nextInt(10) == 0 ? 25 : 1;
        int last = adds ? list.size() : list.size() - count;
        int index = List.of(0, last, random.nextInt(last + 1)).get(random.nextInt(3));
        if (adds) {
            random.ints(count).forEach(ignored -> list.insert(index, value()));
        } else if (random.nextInt(4) == 0) {
            list.set(index, value());
        } else {
            list.removeRange(index, index + count);
        }
    }

    private void changeStream(EntryStream stream, boolean adds) {
        if (adds && (stream.length() < 100 || random.nextBoolean())) {
            stream.add(stream.lastId().next(), List.of(value().bytes(), value().bytes()));
            return;
        }
        int index = random.nextInt(stream.size());
        StreamId id = stream.ids(index, index + 1).getFirst();
        byte[] name = word("group:" + random.nextInt(3)).bytes();
        byte[] consumer = word("consumer:" + random.nextInt(3)).bytes();
        ConsumerGroup group = stream.group(name);
        if (group == null) {
            stream.createGroup(name, id, ConsumerGroup.UNKNOWN);
            return;
        }
        switch (random.nextInt(20)) {
            case 0 -> stream.destroyGroup(name);
            case 1 -> group.deleteConsumer(consumer);
            case 2 -> group.createConsumer(consumer, NOW);
            case 3, 4 -> group.setPosition(id, index);
            case 5, 6 -> stream.delete(id);
            case 7, 8 -> stream.removeOldest(random.nextInt(5));
            case 9, 10, 11 -> group.assign(new PendingEntry(id, consumer, NOW - random.nextInt(999), index));
            case 12, 13, 14, 15 -> group.deliver(consumer, 3, true, NOW);
            default -> group.pending(id, StreamId.MAX, 3, null).forEach(entry -> group.acknowledge(entry.id()));
        }
    }

    /** Returns one of a few values, so that equal neighbours are common. Some get their own page. */
    private BinaryString value() {
        return word("v".repeat(random.nextInt(8) == 0 ? 40 : random.nextInt(2)) + random.nextInt(3));
    }

    private static BinaryString word(String text) {
        return new BinaryString(text.getBytes(UTF_8));
    }

    // ---- reading

    private List<String> content(RedisConnection connection, Type type, DatabaseKey key) throws IOException {
        byte[] name = key.name();
        return switch (type) {
            case HASH -> {
                List<String> words = words(connection.call("HGETALL", name));
                List<byte[][]> times = new ArrayList<>();
                for (int i = 0; i < words.size(); i += 2) {
                    times.add(RedisConnection.command("HPEXPIRETIME", name, "FIELDS", 1, words.get(i)));
                }
                List<String> expiries = hasFieldExpiry ? words(connection.pipeline(times)) : List.of();
                List<String> fields = new ArrayList<>();
                for (int i = 0; i < words.size(); i += 2) {
                    fields.add(words.subList(i, i + 2) + (hasFieldExpiry ? expiries.get(i / 2) : ""));
                }
                yield fields.stream().sorted().toList();
            }
            case SET -> words(connection.call("SORT", name, "ALPHA"));
            case SORTED_SET -> words(connection.call("ZRANGE", name, 0, -1, "WITHSCORES"));
            case LIST -> words(connection.call("LRANGE", name, 0, -1));
            case STRING -> words(connection.call("GET", name));
            case STREAM -> {
                List<String> words = words(connection.call("XINFO", "STREAM", name, "FULL", "COUNT", 0));
                for (int i = 0; i < words.size(); i++) {
                    if (words.get(i).matches("(seen|active)-time|radix-tree-.*")) {
                        words.set(i + 1, "");
                    }
                }
                yield words;
            }
        };
    }

    private static List<String> words(@Nullable Object reply) {
        List<String> words = new ArrayList<>();
        if (reply instanceof List<?> list) {
            list.forEach(each -> words.addAll(words(each)));
        } else {
            words.add(reply instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(reply));
        }
        return words;
    }
}
