package io.murmur.testing.redis.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RedisValue;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Removes the unspecified parts from replies: order, randomness, the current time and the encoding of dumps. */
final class Normalizer {

    /** The grammar's absolute expiry times start here, in the year 2243. Earlier times result from relative TTLs. */
    static final long MIN_ABSOLUTE_MILLIS = TimeUnit.DAYS.toMillis(100_000);

    private static final double DAY_MILLIS = 86_400_000;

    private final long startMillis = System.currentTimeMillis();

    Resp normalize(List<String> request, Resp original) {
        List<String> command = Step.unwrap(request);
        Resp reply = command.size() == request.size() ? original : map(original, ":", Normalizer::luaInteger);
        if (command.getFirst().startsWith("Z") || command.getFirst().startsWith("BZ")) {
            // Redis keeps the sign of a zero score in only one of its two encodings.
            reply = map(reply, "$,", text -> text.equals("-0") ? "0" : text);
        }
        boolean hasPairs = command.contains("WITHVALUES") || command.contains("WITHSCORES");
        return switch (command.getFirst()) {
            case "SMEMBERS", "SINTER", "SUNION", "SDIFF", "HKEYS", "HVALS", "KEYS" -> sorted(reply, false);
            case "HGETALL" -> sorted(reply, true);
            case "SCAN", "SSCAN" -> sortedPage(reply, false);
            case "HSCAN" -> sortedPage(reply, !command.contains("NOVALUES"));
            case "ZSCAN" -> sortedPage(map(reply, "$", Normalizer::scannedScore), true);
            case "SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "RANDOMKEY" ->
                command.contains("1000") ? sorted(reply, hasPairs) : map(reply, "$,", text -> "random");
            case "TTL", "HTTL" -> map(reply, ":", text -> ttl(Long.parseLong(text), 1000));
            case "PTTL", "HPTTL" -> map(reply, ":", text -> ttl(Long.parseLong(text), 1));
            case "EXPIRETIME", "HEXPIRETIME" -> map(reply, ":", text -> time(Long.parseLong(text), 1000));
            case "PEXPIRETIME", "HPEXPIRETIME" -> map(reply, ":", text -> time(Long.parseLong(text), 1));
            case "XPENDING" ->
                command.size() == 3
                        ? reply
                        : reply.withItems(reply.items().stream()
                                .map(Normalizer::pendingRow)
                                .toList());
            case "XREADGROUP" -> command.contains("CLAIM") ? claimed(reply) : reply;
            case "XINFO" -> streamInfo(reply, command.size() != request.size());
            case "DUMP" -> map(reply, "$", this::decode);
            default -> reply;
        };
    }

    /** Rounds the idle time of a pending entry to days. */
    private static Resp pendingRow(Resp row) {
        List<Resp> items = new ArrayList<>(row.items());
        items.set(2, map(items.get(2), ":", Normalizer::days));
        return row.withItems(items);
    }

    /** Rounds the idle times of claimed entries to days, and sorts the entries, because their times can be equal. */
    private static Resp claimed(Resp reply) {
        List<Resp> items = reply.items();
        if (!items.isEmpty() && items.stream().allMatch(item -> item.items().size() == 4)) {
            return reply.withItems(
                    sorted(items.stream().map(Normalizer::pendingRow).toList(), 1));
        }
        return reply.withItems(items.stream().map(Normalizer::claimed).toList());
    }

    private static String days(String millis) {
        return millis.equals("-1") ? millis : Math.round(Long.parseLong(millis) / DAY_MILLIS) + " days";
    }

    /** Rounds times, sorts the maps that passed through Lua, and removes the fields that describe internals or that only Redis 8 has. */
    private Resp streamInfo(Resp reply, boolean isFromScript) {
        List<Resp> items = reply.items().stream()
                .map(item -> streamInfo(item, isFromScript))
                .toList();
        if (items.isEmpty()) {
            return map(reply, ":", text -> text.length() == 13 ? time(Long.parseLong(text), 1) : text);
        }
        if (items.stream().noneMatch(item -> item.text().matches("name|length"))) {
            return reply.withItems(items);
        }
        List<Resp> fields = new ArrayList<>();
        for (int i = 0; i < items.size(); i += 2) {
            String name = items.get(i).text();
            if (!name.matches("(radix|idmp|pids|iids|nacked)-.*")) {
                fields.add(items.get(i));
                fields.add(
                        name.matches("idle|inactive")
                                ? map(items.get(i + 1), ":", Normalizer::days)
                                : items.get(i + 1));
            }
        }
        return reply.withItems(isFromScript ? sorted(fields, 2) : fields);
    }

    /** The number of digits that ZSCAN prints in Redis depends on the encoding of the sorted set. */
    private static String scannedScore(String text) {
        return text.matches("-?\\d[\\d.e+-]*") ? Double.valueOf(text).toString() : text;
    }

    /** Lua rounds the largest integers to 2^63, and C leaves the conversion of that back to an integer undefined. */
    private static String luaInteger(String text) {
        return Long.parseLong(text) == Long.MAX_VALUE ? Long.toString(Long.MIN_VALUE) : text;
    }

    /** Replaces the text of all nested scalars of the given types. */
    private static Resp map(Resp reply, String types, UnaryOperator<String> function) {
        if (types.indexOf(reply.type()) >= 0) {
            return reply.withText(function.apply(reply.text()));
        }
        return reply.items().isEmpty()
                ? reply
                : reply.withItems(reply.items().stream()
                        .map(item -> map(item, types, function))
                        .toList());
    }

    private static Resp sortedPage(Resp reply, boolean hasPairs) {
        return reply.withItems(
                reply.items().stream().map(item -> sorted(item, hasPairs)).toList());
    }

    private static Resp sorted(Resp reply, boolean hasPairs) {
        List<Resp> items = reply.items();
        int width = hasPairs && items.stream().allMatch(item -> item.items().isEmpty()) ? 2 : 1;
        return reply.withItems(sorted(items, width));
    }

    private static List<Resp> sorted(List<Resp> items, int width) {
        return IntStream.iterate(0, i -> i < items.size(), i -> i + width)
                .mapToObj(i -> items.subList(i, Math.min(items.size(), i + width)))
                .sorted(Comparator.comparing(Object::toString))
                .flatMap(List::stream)
                .toList();
    }

    private String ttl(long ttl, long unitMillis) {
        if (ttl < 0) {
            return Long.toString(ttl);
        }
        long millis = ttl * unitMillis;
        return millis > MIN_ABSOLUTE_MILLIS / 2
                ? "until day " + Math.round((startMillis + millis) / DAY_MILLIS)
                : Math.round(millis / DAY_MILLIS) + " days";
    }

    private String time(long time, long unitMillis) {
        return time < 0 || time >= MIN_ABSOLUTE_MILLIS / unitMillis
                ? Long.toString(time)
                : "in " + Math.round((time * unitMillis - startMillis) / DAY_MILLIS) + " days";
    }

    private String decode(String payload) {
        try {
            return switch (DumpPayload.read(payload.getBytes(ISO_8859_1), Integer.MAX_VALUE)) {
                case RedisValue.Text string -> "string " + text(string.bytes());
                case RedisValue.Elements list ->
                    "list " + list.elements().stream().map(Normalizer::text).toList();
                case RedisValue.Members set ->
                    "set "
                            + set.members().stream()
                                    .map(each -> text(each.member()))
                                    .sorted()
                                    .toList();
                case RedisValue.SortedMembers set ->
                    "zset "
                            + set.members().stream()
                                    .map(each -> text(each.member()) + "=" + (each.score() + 0.0))
                                    .sorted()
                                    .toList();
                case RedisValue.Stream stream ->
                    "stream " + stream.history()
                            + stream.entries().stream()
                                    .map(each -> each.id() + "="
                                            + each.fields().stream()
                                                    .map(Normalizer::text)
                                                    .toList())
                                    .toList()
                            + stream.groups().stream().map(this::group).toList();
                case RedisValue.Fields hash ->
                    "hash " + hash.fields().stream().map(this::field).sorted().toList();
            };
        } catch (DumpException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String group(RedisValue.Group group) {
        return text(group.name()) + " at " + group.lastDelivered() + " read " + group.entriesRead()
                + group.consumers().stream()
                        .map(each -> text(each.name()) + " active " + time(each.activeMillis(), 1))
                        .toList()
                + group.pending().stream()
                        .map(each -> each.id() + text(each.consumer()) + each.deliveryCount() + " "
                                + time(each.deliveredMillis(), 1))
                        .toList();
    }

    private String field(RedisValue.Field field) {
        long expiry = field.expiresAtMillis();
        return text(field.name()) + "=" + text(field.value())
                + (expiry == RedisValue.Field.NEVER ? "" : " expires " + time(expiry, 1));
    }

    private static String text(byte[] bytes) {
        return "'" + new String(bytes, ISO_8859_1) + "'";
    }
}
