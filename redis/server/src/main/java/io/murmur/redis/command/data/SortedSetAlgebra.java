package io.murmur.redis.command.data;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements ZUNION, ZINTER, ZDIFF and their variants. Plain sets are accepted as inputs, with every score equal to 1.
 */
public final class SortedSetAlgebra implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<ScoredMembers> sets;

    public SortedSetAlgebra(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, ScoredMembers::ofAnySet);
    }

    private enum Operation {
        UNION,
        INTERSECTION,
        DIFFERENCE
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SORTED_SET;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                combining("zunion", "Returns the union of sets.", Operation.UNION),
                combining("zinter", "Returns the intersection of sets.", Operation.INTERSECTION),
                combining("zdiff", "Returns the difference of sets.", Operation.DIFFERENCE),
                storing("zunionstore", "Stores the union of sets.", Operation.UNION),
                storing("zinterstore", "Stores the intersection of sets.", Operation.INTERSECTION),
                storing("zdiffstore", "Stores the difference of sets.", Operation.DIFFERENCE),
                Command.reading(
                                "zintercard",
                                -3,
                                KeyPositions.counted(1),
                                "7.0.0",
                                "Returns the size of the intersection of sets.",
                                this::countCommon)
                        .with(Flag.MOVABLEKEYS));
    }

    private Command combining(String name, String summary, Operation operation) {
        return Command.reading(name, -3, KeyPositions.counted(1), "6.2.0", summary, call -> combine(call, operation))
                .with(Flag.MOVABLEKEYS);
    }

    private Command storing(String name, String summary, Operation operation) {
        return Command.writing(name, -4, new KeyPositions(1, 1, 1, 2), "2.0.0", summary, call -> store(call, operation))
                .with(Flag.DENYOOM, Flag.MOVABLEKEYS);
    }

    /** A parsed union, intersection or difference, with its weights and aggregate function. */
    private static final class Combination {
        private final Operation operation;
        private final CountedKeys keys;
        private final double[] weights;
        private DoubleBinaryOperator aggregate = Combination::sum;
        /** True for AGGREGATE COUNT, which sums the weights of the sets containing a member and ignores scores. */
        private boolean isCounting;

        private boolean withScores;

        Combination(CommandRequest request, int numKeysIndex, Operation operation, boolean allowsWithScores) {
            this.operation = operation;
            this.keys = CountedKeys.ofSortedSets(request, numKeysIndex);
            this.weights = new double[keys.keys().size()];
            Arrays.fill(weights, 1);
            for (int index = keys.end(); index < request.size(); index++) {
                if (allowsWithScores && request.is(index, "WITHSCORES")) {
                    withScores = true;
                } else if (operation == Operation.DIFFERENCE) {
                    throw CommandException.syntax();
                } else if (request.is(index, "WEIGHTS") && index + weights.length < request.size()) {
                    for (int i = 0; i < weights.length; i++) {
                        Double weight = ScoreRange.number(request.argument(++index));
                        if (weight == null) {
                            throw new CommandException("ERR weight value is not a float");
                        }
                        weights[i] = weight;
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
            if (request.is(index, "MAX")) {
                return (a, b) -> b > a ? b : a;
            }
            throw CommandException.syntax();
        }

        /** Adds two scores. The sum of opposite infinities is 0, as in Redis. */
        private static double sum(double a, double b) {
            return zeroIfNaN(a + b);
        }

        private static double zeroIfNaN(double score) {
            return Double.isNaN(score) ? 0 : score;
        }

        ScoredMembers of(List<ScoredMembers> sets) {
            ScoredMembers result = new ScoredMembers();
            List<Integer> order =
                    new ArrayList<>(IntStream.range(0, sets.size()).boxed().toList());
            if (operation != Operation.DIFFERENCE) {
                // Rounding makes a sum depend on its order. Redis starts with the smallest set.
                order.sort(Comparator.comparingInt(i -> sets.get(i).size()));
            }
            for (int i : operation == Operation.UNION ? order : order.subList(0, 1)) {
                for (Scored each : sets.get(i).sorted()) {
                    Double score;
                    if (operation == Operation.UNION) {
                        score = union(result.score(each.member()), zeroIfNaN(weighted(each.score(), i)));
                    } else {
                        score = score(sets, order, each);
                    }
                    if (score != null) {
                        result.put(each.member(), score);
                    }
                }
            }
            return result;
        }

        private double weighted(double score, int set) {
            return isCounting ? weights[set] : score * weights[set];
        }

        private double union(@Nullable Double previous, double next) {
            return previous == null ? next : aggregate.applyAsDouble(previous, next);
        }

        /** Returns the resulting score for a member of the first set, or null if the member is excluded. */
        private @Nullable Double score(List<ScoredMembers> sets, List<Integer> order, Scored first) {
            double score = zeroIfNaN(weighted(first.score(), order.getFirst()));
            for (int i : order.subList(1, order.size())) {
                Double other = sets.get(i).score(first.member());
                if ((other == null) == (operation == Operation.INTERSECTION)) {
                    return null;
                }
                score = other == null ? score : aggregate.applyAsDouble(score, weighted(other, i));
            }
            return score;
        }
    }

    private void combine(CommandCall call, Operation operation) {
        Combination combination = new Combination(call.request(), 1, operation, true);
        sets.readAll(
                call,
                combination.keys.keys(),
                all -> SortedSetCommands.membersReply(combination.of(all).sorted(), combination.withScores));
    }

    private void store(CommandCall call, Operation operation) {
        byte[] target = call.request().argument(1);
        Combination combination = new Combination(call.request(), 2, operation, false);
        List<byte[]> keys = new ArrayList<>(combination.keys.keys());
        keys.add(target);
        keyspace.transact(
                call,
                keys,
                staged -> {
                    ScoredMembers result = combination.of(combination.keys.keys().stream()
                            .map(key -> sets.readStaged(staged, call, key))
                            .toList());
                    sets.replace(staged, call, target, result);
                    return Reply.number(result.size());
                },
                call::reply);
    }

    private void countCommon(CommandCall call) {
        CountedKeys keys = CountedKeys.ofSortedSets(call.request(), 1);
        long limit = keys.limit(call.request(), null);
        sets.readAll(call, keys.keys(), all -> {
            long common = all.get(0).sorted().stream()
                    .filter(each -> all.stream().allMatch(set -> set.score(each.member()) != null))
                    .count();
            return Reply.number(limit == 0 ? common : Math.min(common, limit));
        });
    }
}
