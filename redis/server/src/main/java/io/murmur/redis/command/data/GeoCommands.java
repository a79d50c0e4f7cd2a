package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyOption;
import io.murmur.redis.session.KeyPositions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Implements the geo commands, which operate on sorted sets. */
final class GeoCommands implements CommandGroup {
    private final Keyspace keyspace;
    private final CollectionAccessor<ScoredMembers> sets;

    GeoCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, ScoredMembers::of);
    }

    @Override
    public List<Command> commands() {
        KeyPositions one = KeyPositions.ONE;
        return List.of(
                Command.writing("geoadd", -5, one, "3.2.0", "Sets the positions of members.", this::add)
                        .with(Flag.DENYOOM),
                Command.reading(
                        "geopos",
                        -2,
                        one,
                        "3.2.0",
                        "Returns the positions of members.",
                        call -> describe(call, GeoFormat::coordinates, Reply.NIL_ARRAY)),
                Command.reading(
                        "geohash",
                        -2,
                        one,
                        "3.2.0",
                        "Returns the geohashes of members.",
                        call -> describe(call, point -> Reply.bulk(point.geohash()), Reply.NIL)),
                Command.reading("geodist", -4, one, "3.2.0", "Returns the distance between members.", this::distance),
                Command.reading(
                        "geosearch", -7, one, "6.2.0", "Finds members in a circle, box or polygon.", this::search),
                Command.readWrite(
                                "geosearchstore",
                                -8,
                                KeyPositions.TWO,
                                "6.2.0",
                                "Stores the result of GEOSEARCH.",
                                this::search)
                        .with(Flag.DENYOOM),
                radiusCommand("georadius", 6, "Finds members near a position, optionally storing the result."),
                radiusCommand("georadiusbymember", 5, "Finds members near a member, optionally storing the result."),
                Command.reading("georadius_ro", -6, one, "3.2.10", "Read-only variant of GEORADIUS.", this::search),
                Command.reading(
                        "georadiusbymember_ro",
                        -5,
                        one,
                        "3.2.10",
                        "Read-only variant of GEORADIUSBYMEMBER.",
                        this::search));
    }

    private Command radiusCommand(String name, int firstOption, String summary) {
        KeyOption target = new KeyOption(Set.of("STORE", "STOREDIST"), firstOption, Map.of("COUNT", 1));
        return Command.readWrite(name, -firstOption, KeyPositions.ONE.with(target), "3.2.0", summary, this::search)
                .with(Flag.DENYOOM, Flag.MOVABLEKEYS);
    }

    private void add(CommandCall call) {
        sets.update(call, ZaddOperation.of(withScores(call.request()))::applyTo);
    }

    /** Converts the arguments of GEOADD to those of ZADD. */
    private static CommandRequest withScores(CommandRequest request) {
        boolean hasNx = false;
        boolean hasXx = false;
        int index = 2;
        for (; index < request.size(); index++) {
            if (request.is(index, "NX")) {
                hasNx = true;
            } else if (request.is(index, "XX")) {
                hasXx = true;
            } else if (!request.is(index, "CH")) {
                break;
            }
        }
        if ((hasNx && hasXx) || (request.size() - index) % 3 != 0) {
            throw CommandException.syntax();
        }
        List<byte[]> arguments = new ArrayList<>(request.arguments(0).subList(0, index));
        for (; index < request.size(); index += 3) {
            arguments.add(Long.toString(GeoFormat.point(request, index).score()).getBytes(StandardCharsets.US_ASCII));
            arguments.add(request.argument(index + 2));
        }
        return new CommandRequest(arguments.toArray(byte[][]::new));
    }

    private void describe(CommandCall call, Function<GeoPoint, Reply> toReply, Reply absent) {
        List<BinaryString> members =
                call.request().arguments(2).stream().map(BinaryString::new).toList();
        sets.read(call, set -> {
            set.prefetch(members);
            return Reply.arrayOf(members, member -> {
                Double score = set.score(member);
                return score == null ? absent : toReply.apply(GeoPoint.ofScore(score));
            });
        });
    }

    private void distance(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 5) {
            throw CommandException.syntax();
        }
        double unitMeters = request.size() == 5 ? GeoFormat.unit(request, 4) : 1;
        sets.read(call, set -> {
            Double from = set.score(new BinaryString(request.argument(2)));
            Double to = set.score(new BinaryString(request.argument(3)));
            return from == null || to == null
                    ? Reply.NIL
                    : GeoFormat.distance(GeoPoint.ofScore(from).distanceTo(GeoPoint.ofScore(to)) / unitMeters);
        });
    }

    private void search(CommandCall call) {
        GeoQuery query = new GeoQuery(call.request());
        byte[] target = query.target();
        if (target == null) {
            sets.read(call, set -> query.reply(set, keyspace.pages(call, query.source())));
            return;
        }
        sets.replace(call, target, List.of(query.source()), staged -> {
            ScoredMembers result = ScoredMembers.empty(staged.pages(call, target));
            ScoredMembers source = sets.readStaged(staged, call, query.source());
            result.putAll(query.membersToStore(source, staged.pages(call, query.source())));
            return result;
        });
    }
}
