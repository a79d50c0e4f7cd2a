package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.checkSyntax;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.NamedElements;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements ZUNION, ZINTER, ZDIFF and their variants. Plain sets are accepted as inputs, with every score equal to 1.
 */
public final class SortedSetAlgebra implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<NamedElements> sets;

    public SortedSetAlgebra(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, SortedSetAlgebra::decodeAnySet);
    }

    private static NamedElements decodeAnySet(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        return MemberSet.isSet(cell) ? MemberSet.of(cell, nowMillis, pages) : ScoredMembers.of(cell, nowMillis, pages);
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("zunion", call -> combine(call, SetOperation.UNION));
        handlers.add("zinter", call -> combine(call, SetOperation.INTERSECTION));
        handlers.add("zdiff", call -> combine(call, SetOperation.DIFFERENCE));
        handlers.add("zunionstore", call -> store(call, SetOperation.UNION));
        handlers.add("zinterstore", call -> store(call, SetOperation.INTERSECTION));
        handlers.add("zdiffstore", call -> store(call, SetOperation.DIFFERENCE));
        handlers.add("zintercard", this::countCommon);
    }

    /** A parsed union, intersection or difference, with its weights and aggregate function. */
    private static final class Combination {
        private final SetOperation operation;
        private final CountedKeys keys;
        private final double[] weights;
        private DoubleBinaryOperator aggregate = Combination::sum;
        /** True for AGGREGATE COUNT, which sums the weights of the sets containing a member and ignores scores. */
        private boolean isCounting;

        private boolean withScores;

        Combination(CommandRequest request, int numKeysIndex, SetOperation operation, boolean allowsWithScores) {
            this.operation = operation;
            this.keys = CountedKeys.ofSortedSets(request, numKeysIndex);
            this.weights = new double[keys.keys().size()];
            Arrays.fill(weights, 1);
            for (int index = keys.end(); index < request.size(); index++) {
                if (allowsWithScores && request.is(index, "WITHSCORES")) {
                    withScores = true;
                } else if (operation == SetOperation.DIFFERENCE) {
                    throw CommandException.syntax();
                } else if (request.is(index, "WEIGHTS") && index + weights.length < request.size()) {
                    for (int i = 0; i < weights.length; i++) {
                        weights[i] = require(
                                ScoreRange.number(request.argument(++index)), "ERR weight value is not a float");
                    }
                } else if (request.is(index, "AGGREGATE") && index + 1 < request.size()) {
                    isCounting = request.is(++index, "COUNT");
                    aggregate = isCounting ? Combination::sum : aggregate(request, index);
                } else {
                    throw CommandException.syntax();
                }
            }
        }

        private static DoubleBinaryOperator aggregate(CommandRequest request, int index) {
            if (request.is(index, "SUM")) {
                return Combination::sum;
            }
            if (request.is(index, "MIN")) {
                return (a, b) -> b < a ? b : a;
            }
            checkSyntax(request.is(index, "MAX"));
            return (a, b) -> b > a ? b : a;
        }

        /** Adds two scores. The sum of opposite infinities is 0, as in Redis. */
        private static double sum(double a, double b) {
            return zeroIfNaN(a + b);
        }

        private static double zeroIfNaN(double score) {
            return Double.isNaN(score) ? 0 : score;
        }

        ScoredMembers of(List<NamedElements> sets, PageContext pages) {
            ScoredMembers result = ScoredMembers.empty(pages);
            Collection<BinaryString> members = operation == SetOperation.UNION ? null : operation.members(sets);
            // Rounding makes a sum depend on its order. Redis starts with the smallest set.
            List<Integer> order = operation == SetOperation.DIFFERENCE
                    ? List.of(0)
                    : IntStream.range(0, sets.size())
                            .boxed()
                            .sorted(Comparator.comparingInt(i -> sets.get(i).size()))
                            .toList();
            for (int i : order) {
                for (Scored each : scores(sets.get(i), members)) {
                    Double previous = result.score(each.member());
                    double next = isCounting ? weights[i] : each.score() * weights[i];
                    if (previous == null || operation == SetOperation.UNION) {
                        next = zeroIfNaN(next);
                    }
                    result.put(each.member(), previous == null ? next : aggregate.applyAsDouble(previous, next));
                }
            }
            return result;
        }

        /** Returns the scores of the given members of a set, or of all members if {@code members} is null. */
        private static List<Scored> scores(NamedElements set, @Nullable Collection<BinaryString> members) {
            if (!(set instanceof ScoredMembers sorted)) {
                return (members == null ? set.names() : members)
                        .stream().map(member -> new Scored(member, 1)).toList();
            }
            if (members == null) {
                return sorted.sorted();
            }
            sorted.prefetch(members);
            return members.stream()
                    .map(member -> new Scored(member, Objects.requireNonNull(sorted.score(member))))
                    .toList();
        }
    }

    private void combine(CommandCall call, SetOperation operation) {
        Combination combination = new Combination(call.request(), 1, operation, true);
        sets.readAll(call, combination.keys.keys(), all -> {
            ScoredMembers result =
                    combination.of(all, keyspace.pages(call, call.request().argument(2)));
            return SortedSetCommands.membersReply(result.sorted(), combination.withScores);
        });
    }

    private void store(CommandCall call, SetOperation operation) {
        byte[] target = call.request().argument(1);
        Combination combination = new Combination(call.request(), 2, operation, false);
        List<byte[]> keys = combination.keys.keys();
        sets.replace(
                call,
                target,
                keys,
                staged -> combination.of(sets.readAllStaged(staged, call, keys), staged.pages(call, target)));
    }

    private void countCommon(CommandCall call) {
        CountedKeys keys = CountedKeys.ofSortedSets(call.request(), 1);
        long limit = keys.limit(call.request(), null);
        sets.readAll(call, keys.keys(), all -> Reply.number(SetOperation.INTERSECTION.count(all, limit)));
    }
}
