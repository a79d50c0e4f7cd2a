package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.words;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;

/** Implements the set commands, such as SADD, SMEMBERS and SINTER. */
public final class SetCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<MemberSet> sets;
    private final RandomGenerator random;

    /**
     * Creates the set commands.
     *
     * @param random must be thread-safe
     */
    public SetCommands(Keyspace keyspace, RandomGenerator random) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, MemberSet::of);
        this.random = random;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("sadd", this::add);
        handlers.add("srem", this::remove);
        handlers.add("spop", this::pop);
        handlers.add("smembers", this::members);
        handlers.add("scard", call -> sets.read(call, set -> Reply.number(set.size())));
        handlers.add("sismember", call -> sets.read(call, set -> membership(set, word(call, 2))));
        handlers.add("smismember", this::memberships);
        handlers.add("srandmember", this::randomMembers);
        handlers.add("sscan", this::scan);
        handlers.add("smove", this::move);
        handlers.add("sinter", call -> combine(call, SetOperation.INTERSECTION));
        handlers.add("sunion", call -> combine(call, SetOperation.UNION));
        handlers.add("sdiff", call -> combine(call, SetOperation.DIFFERENCE));
        handlers.add("sinterstore", call -> store(call, SetOperation.INTERSECTION));
        handlers.add("sunionstore", call -> store(call, SetOperation.UNION));
        handlers.add("sdiffstore", call -> store(call, SetOperation.DIFFERENCE));
        handlers.add("sintercard", call -> count(call, SetOperation.INTERSECTION));
        handlers.add("sunioncard", call -> count(call, SetOperation.UNION));
        handlers.add("sdiffcard", call -> count(call, SetOperation.DIFFERENCE));
    }

    private void combine(CommandCall call, SetOperation operation) {
        sets.readAll(call, call.request().arguments(1), all -> distinct(operation.members(all)));
    }

    private static Reply distinct(Collection<BinaryString> members) {
        return new Reply.Distinct(
                members.stream().map(member -> new Reply.Bulk(member.bytes())).toList());
    }

    private void members(CommandCall call) {
        sets.select(call, set -> new Selection<>(set.size(), (copy, from, to) -> distinct(copy.names(from, to))));
    }

    private static Reply membership(MemberSet set, BinaryString member) {
        return set.contains(member) ? Reply.ONE : Reply.ZERO;
    }

    private void memberships(CommandCall call) {
        List<BinaryString> members = words(call.request().arguments(2));
        sets.read(call, set -> {
            set.prefetchNames(members);
            return Reply.arrayOf(members, member -> membership(set, member));
        });
    }

    private void add(CommandCall call) {
        List<BinaryString> members = words(call.request().arguments(2));
        sets.update(call, set -> {
            set.prefetchForChange(members);
            return Reply.number(members.stream().filter(set::add).count());
        });
    }

    private void remove(CommandCall call) {
        List<BinaryString> members = words(call.request().arguments(2));
        sets.update(call, set -> Reply.number(set.removeAll(members)));
    }

    private void pop(CommandCall call) {
        CommandRequest request = call.request();
        checkSyntax(request.size() <= 3);
        RandomChoice choice = new RandomChoice(call, random);
        if (request.size() == 2) {
            sets.update(call, set -> {
                List<BinaryString> picked = choice.of(set, 1);
                picked.forEach(set::remove);
                return picked.isEmpty()
                        ? Reply.NIL
                        : new Reply.Bulk(picked.get(0).bytes());
            });
            return;
        }
        long count = nonNegative(request, 2);
        sets.update(call, set -> {
            List<BinaryString> chosen = choice.of(set, count);
            set.removeAll(chosen);
            return distinct(chosen);
        });
    }

    /** Parses a non-negative integer argument. */
    static long nonNegative(CommandRequest request, int index) {
        return request.integerAtLeast(index, 0, "ERR value is out of range, must be positive");
    }

    private void randomMembers(CommandCall call) {
        CommandRequest request = call.request();
        checkSyntax(request.size() <= 3);
        RandomChoice choice = new RandomChoice(call, random);
        if (request.size() == 2) {
            sets.read(call, choice::one);
            return;
        }
        long count = RandomChoice.count(request, 2, false);
        sets.read(call, set -> ListCommands.arrayReply(choice.of(set, count)));
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        sets.read(call, set -> scan.nextPage(set, member -> List.of(new Reply.Bulk(member.bytes()))));
    }

    private void move(CommandCall call) {
        byte[] from = call.request().argument(1);
        byte[] to = call.request().argument(2);
        BinaryString member = word(call, 3);
        keyspace.transact(call, List.of(from, to), staged -> {
            MemberSet source = sets.readStaged(staged, call, from);
            if (source.size() == 0) {
                return Reply.ZERO;
            }
            MemberSet target = sets.readStaged(staged, call, to);
            if (!source.contains(member)) {
                return Reply.ZERO;
            }
            if (!Arrays.equals(from, to)) {
                Long expiresAtMillis = Objects.requireNonNull(source.expiresAtMillis(member));
                if (!expiresAtMillis.equals(target.expiresAtMillis(member))) {
                    target.addUntil(member, expiresAtMillis);
                }
                source.remove(member);
                sets.put(staged, call, from, source);
                sets.put(staged, call, to, target);
            }
            return Reply.ONE;
        });
    }

    private void store(CommandCall call, SetOperation operation) {
        byte[] target = call.request().argument(1);
        List<byte[]> keys = call.request().arguments(2);
        sets.replace(call, target, keys, staged -> {
            List<MemberSet> sources = sets.readAllStaged(staged, call, keys);
            MemberSet result = MemberSet.empty(staged.pages(call, target));
            Collection<BinaryString> members = operation.members(sources);
            sources.forEach(source -> source.prefetchNames(members));
            members.forEach(member -> result.addUntil(member, earliestExpiry(sources, member)));
            return result;
        });
    }

    private static long earliestExpiry(List<MemberSet> sets, BinaryString member) {
        return sets.stream()
                .map(set -> set.expiresAtMillis(member))
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .min()
                .orElseThrow();
    }

    private void count(CommandCall call, SetOperation operation) {
        CountedKeys keys = CountedKeys.of(call.request(), 1, "ERR Number of keys can't be greater than number of args");
        // APPROX is accepted, but the count is always exact.
        long limit = keys.limit(call.request(), operation == SetOperation.UNION ? "APPROX" : null);
        sets.readAll(call, keys.keys(), all -> Reply.number(operation.count(all, limit)));
    }
}
