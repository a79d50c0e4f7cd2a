package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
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
    public void register(CommandHandlers handlers) {
        handlers.add("geoadd", this::add);
        handlers.add("geopos", call -> describe(call, GeoFormat::coordinates, Reply.NIL_ARRAY));
        handlers.add("geohash", call -> describe(call, point -> Reply.bulk(point.geohash()), Reply.NIL));
        handlers.add("geodist", this::distance);
        handlers.add("geosearch", this::search);
        handlers.add("geosearchstore", this::search);
        handlers.add("georadius", this::search);
        handlers.add("georadiusbymember", this::search);
        handlers.add("georadius_ro", this::search);
        handlers.add("georadiusbymember_ro", this::search);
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
        checkSyntax(!(hasNx && hasXx) && (request.size() - index) % 3 == 0);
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
        checkSyntax(request.size() <= 5);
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
