package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.geo.GeoMatch;
import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.datatypes.geo.GeoSearch;
import io.murmur.datatypes.geo.GeoShape;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A parsed GEOSEARCH, GEOSEARCHSTORE or GEORADIUS command of any variant. Immutable after construction. */
final class GeoQuery {
    /** Each candidate is compared with each edge, so a larger polygon could delay other clients. */
    private static final int MAX_VERTICES_ON_LOOP = 200;

    private static final Comparator<GeoMatch> NEAREST_FIRST = Comparator.comparingDouble(GeoMatch::meters);

    private final CommandRequest request;
    private final GeoArea area;
    private final boolean isRadiusCommand;
    private final byte[] source;
    private byte @Nullable [] target;
    private boolean storesDistance;
    private boolean withDistance;
    private boolean withHash;
    private boolean withCoordinates;
    private @Nullable Comparator<GeoMatch> order;
    private boolean hasCount;
    private int count = Integer.MAX_VALUE;
    private boolean acceptsAny;

    /**
     * Parses a request whose arity has been checked.
     *
     * @throws CommandException if an argument is invalid
     */
    GeoQuery(CommandRequest request) {
        this.request = request;
        this.area = new GeoArea(request);
        this.isRadiusCommand = request.name().startsWith("georadius");
        int index = 1;
        if (request.is(0, "GEOSEARCHSTORE")) {
            target = request.argument(index++);
        }
        this.source = request.argument(index++);
        if (isRadiusCommand) {
            index = area.parse(request.name().contains("bymember") ? "FROMMEMBER" : "FROMLONLAT", index);
            index = area.parse("BYRADIUS", index);
        }
        while (index < request.size()) {
            index = parseOption(request.truncated(index).toUpperCase(Locale.ROOT), index + 1);
        }
        if (target != null && hasDetails()) {
            throw new CommandException("ERR " + (isRadiusCommand ? "STORE option in GEORADIUS" : "GEOSEARCHSTORE")
                    + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        area.checkComplete();
        check(!acceptsAny || hasCount, "ERR the ANY argument requires COUNT argument");
        if (order == null && hasCount && !acceptsAny) {
            order = NEAREST_FIRST;
        }
    }

    /** Parses an option whose arguments start at {@code index}, and returns the index after them. */
    private int parseOption(String option, int index) {
        switch (option) {
            case "WITHDIST" -> withDistance = true;
            case "WITHHASH" -> withHash = true;
            case "WITHCOORD" -> withCoordinates = true;
            case "ASC" -> order = NEAREST_FIRST;
            case "DESC" -> order = NEAREST_FIRST.reversed();
            case "ANY" -> acceptsAny = true;
            case "COUNT" -> {
                checkSyntax(index < request.size());
                hasCount = true;
                count = Math.clamp(request.integer(index), 0, Integer.MAX_VALUE);
                check(count != 0, "ERR COUNT must be > 0");
                return index + 1;
            }
            case "STORE", "STOREDIST" -> {
                storesDistance = option.equals("STOREDIST");
                if (isRadiusCommand) {
                    checkSyntax(index < request.size() && !request.name().endsWith("_ro"));
                    target = request.argument(index);
                    return index + 1;
                }
                checkSyntax(storesDistance && target != null);
            }
            default -> {
                checkSyntax(!isRadiusCommand);
                return area.parse(option, index);
            }
        }
        return index;
    }

    private boolean hasDetails() {
        return withDistance || withHash || withCoordinates;
    }

    byte[] source() {
        return source;
    }

    /** Returns the key that stores the result, or null if the result is returned to the client. */
    byte @Nullable [] target() {
        return target;
    }

    /** Searches a set, and returns the reply for the client. */
    Reply reply(ScoredMembers set, PageContext pages) {
        return new Reply.Array(search(set, pages).map(this::describe).toList());
    }

    /** Searches a set, and returns the members of the {@link #target}. */
    List<Scored> membersToStore(ScoredMembers set, PageContext pages) {
        return search(set, pages)
                .map(match -> new Scored(match.member(), storesDistance ? area.distanceOf(match) : match.score()))
                .toList();
    }

    private Stream<GeoMatch> search(ScoredMembers set, PageContext pages) {
        if (!set.exists()) {
            return Stream.empty();
        }
        GeoShape shape = area.shapeIn(set);
        if (shape instanceof GeoShape.Polygon polygon && polygon.vertices().size() > MAX_VERTICES_ON_LOOP) {
            pages.beforeSlowWork();
        }
        Stream<GeoMatch> matches = GeoSearch.find(set, shape, acceptsAny ? count : Integer.MAX_VALUE).stream();
        return (order == null ? matches : matches.sorted(order)).limit(count);
    }

    private Reply describe(GeoMatch match) {
        Reply name = new Reply.Bulk(match.member().bytes());
        if (!hasDetails()) {
            return name;
        }
        List<Reply> parts = new ArrayList<>(List.of(name));
        if (withDistance) {
            parts.add(GeoFormat.distance(area.distanceOf(match)));
        }
        if (withHash) {
            parts.add(Reply.number((long) match.score()));
        }
        if (withCoordinates) {
            parts.add(GeoFormat.coordinates(GeoPoint.ofScore(match.score())));
        }
        return new Reply.Array(parts);
    }
}
