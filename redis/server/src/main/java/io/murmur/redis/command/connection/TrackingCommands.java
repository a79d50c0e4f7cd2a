package io.murmur.redis.command.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.redis.command.ServerWords;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.session.Tracking;
import io.murmur.redis.session.Tracking.Choice;
import io.murmur.security.Right;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** CLIENT TRACKING and its relatives: clients that keep what they have read, and hear when it has changed. */
final class TrackingCommands {

    private static final int MOST_PREFIXES = 1000;

    private static final String OVERLAP = " Prefixes for a single client must not overlap.";

    private final Supplier<Clients> clients;

    TrackingCommands(Supplier<Clients> clients) {
        this.clients = clients;
    }

    List<Command> commands() {
        return List.of(
                // Whoever hears which keys there are may read.
                new Command(
                        "client|tracking",
                        -3,
                        EnumSet.noneOf(Command.Flag.class),
                        KeyPlaces.NONE,
                        Set.of(Right.READ),
                        "6.0.0",
                        "Tells this connection, or another, when keys that it has read change.",
                        List.of(),
                        this::track),
                Command.plain(
                        "client|caching",
                        3,
                        "6.0.0",
                        "Says whether keys of the next command are tracked.",
                        this::caching),
                Command.plain(
                        "client|getredir",
                        2,
                        "6.0.0",
                        "Which connection is told of changes in the place of this one.",
                        call -> call.answer(
                                Reply.number(call.session().tracking().target()))),
                Command.plain(
                        "client|trackinginfo", 2, "6.2.0", "What this connection has asked to track.", this::info));
    }

    /** Options behind ON or OFF. */
    private static final class Options {
        private long target;
        private boolean isBroadcast;
        private boolean isWithoutOwn;
        private boolean isOptIn;
        private boolean isOptOut;
        private final List<String> prefixes = new ArrayList<>();

        Options(CommandRequest request, Clients clients) {
            for (int place = 3; place < request.size(); place++) {
                boolean hasMore = place + 1 < request.size();
                if (request.is(place, "redirect") && hasMore) {
                    if (target != 0) {
                        throw new CommandRefusal("ERR A client can only redirect to a single other client");
                    }
                    target = CommandRequest.integer(request.word(++place), "ERR Invalid client ID");
                    if (clients.session(target) == null) {
                        throw new CommandRefusal("ERR The client ID you want redirect to does not exist");
                    }
                } else if (request.is(place, "prefix") && hasMore) {
                    prefixes.add(new String(request.word(++place), ISO_8859_1));
                } else if (request.is(place, "bcast")) {
                    isBroadcast = true;
                } else if (request.is(place, "optin")) {
                    isOptIn = true;
                } else if (request.is(place, "optout")) {
                    isOptOut = true;
                } else if (request.is(place, "noloop")) {
                    isWithoutOwn = true;
                } else {
                    throw CommandRefusal.syntax();
                }
            }
        }

        private Choice choice() {
            return isOptIn ? Choice.OPT_IN : isOptOut ? Choice.OPT_OUT : Choice.ALL;
        }

        /** @param former what the connection has asked for before; null for nothing */
        Tracking.Terms terms(Tracking.@Nullable Terms former) {
            if (!isBroadcast && !prefixes.isEmpty()) {
                throw new CommandRefusal("ERR PREFIX option requires BCAST mode to be enabled");
            }
            if (former != null && isBroadcast == (former.prefixes() == null)) {
                throw new CommandRefusal("ERR You can't switch BCAST mode on/off before disabling tracking for this"
                        + " client, and then re-enabling it with a different mode.");
            }
            if (isBroadcast && (isOptIn || isOptOut)) {
                throw new CommandRefusal("ERR OPTIN and OPTOUT are not compatible with BCAST");
            }
            if (isOptIn && isOptOut) {
                throw new CommandRefusal("ERR You can't specify both OPTIN mode and OPTOUT mode");
            }
            if (former != null
                    && former.choice() != Choice.ALL
                    && choice() != Choice.ALL
                    && former.choice() != choice()) {
                throw new CommandRefusal("ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this"
                        + " client, and then re-enabling it with a different mode.");
            }
            return new Tracking.Terms(target, isBroadcast ? allPrefixes(former) : null, choice(), isWithoutOwn);
        }

        /** Those before and these; without any, all keys are meant. */
        private Set<String> allPrefixes(Tracking.@Nullable Terms former) {
            Set<String> known = former == null || former.prefixes() == null ? Set.of() : former.prefixes();
            if (known.size() + prefixes.size() > MOST_PREFIXES) {
                throw new CommandRefusal("ERR a client hears of at most " + MOST_PREFIXES + " prefixes");
            }
            for (int i = 0; i < prefixes.size(); i++) {
                String one = prefixes.get(i);
                for (String other : known) {
                    if (doOverlap(one, other) && !one.equals(other)) {
                        throw new CommandRefusal(
                                "ERR Prefix '" + one + "' overlaps with an existing prefix '" + other + "'." + OVERLAP);
                    }
                }
                for (String other : prefixes.subList(i + 1, prefixes.size())) {
                    if (doOverlap(one, other)) {
                        throw new CommandRefusal("ERR Prefix '" + one + "' overlaps with another provided prefix '"
                                + other + "'." + OVERLAP);
                    }
                }
            }
            Set<String> all = new LinkedHashSet<>(known);
            all.addAll(prefixes);
            return all.isEmpty() ? Set.of("") : all;
        }

        private static boolean doOverlap(String one, String other) {
            return one.startsWith(other) || other.startsWith(one);
        }
    }

    private void track(CommandCall call) {
        refuseIfStaged(call);
        CommandRequest request = call.request();
        Options options = new Options(request, clients.get());
        if (request.is(2, "on")) {
            Tracking.Terms terms = options.terms(call.session().tracking().terms());
            clients.get().tracking().start(call.session(), terms, () -> call.answer(Reply.OK));
        } else if (request.is(2, "off")) {
            call.session().stopTracking();
            call.answer(Reply.OK);
        } else {
            throw CommandRefusal.syntax();
        }
    }

    /** What is staged may be done several times, and not on the connection's loop. */
    private static void refuseIfStaged(CommandCall call) {
        if (call.isStaged()) {
            throw new CommandRefusal("ERR " + call.request().name() + " is not done in a transaction or a script");
        }
    }

    private void caching(CommandCall call) {
        refuseIfStaged(call);
        Tracking tracking = call.session().tracking();
        Tracking.Terms terms = tracking.terms();
        if (terms == null || terms.choice() == Choice.ALL) {
            throw new CommandRefusal("ERR CLIENT CACHING can be called only when the client is in tracking mode with"
                    + " OPTIN or OPTOUT mode enabled");
        }
        boolean isYes = call.request().is(2, "yes");
        if (!isYes && !call.request().is(2, "no")) {
            throw CommandRefusal.syntax();
        }
        if (isYes != (terms.choice() == Choice.OPT_IN)) {
            throw new CommandRefusal("ERR CLIENT CACHING " + (isYes ? "YES" : "NO")
                    + " is only valid when tracking is enabled in " + (isYes ? "OPTIN" : "OPTOUT") + " mode.");
        }
        tracking.cachingSaid();
        call.answer(Reply.OK);
    }

    private void info(CommandCall call) {
        Tracking tracking = call.session().tracking();
        Tracking.Terms terms = tracking.terms();
        Set<String> prefixes = terms == null || terms.prefixes() == null ? Set.of() : terms.prefixes();
        call.answer(new Reply.Pairs(List.of(
                ServerWords.pair("flags", new Reply.Distinct(flags(tracking, terms))),
                ServerWords.pair("redirect", Reply.number(tracking.target())),
                ServerWords.pair(
                        "prefixes",
                        new Reply.Items(prefixes.stream()
                                .map(prefix -> new Reply.Bulk(prefix.getBytes(ISO_8859_1)))
                                .toList())))));
    }

    private static List<Reply> flags(Tracking tracking, Tracking.@Nullable Terms terms) {
        if (terms == null) {
            return List.of(ServerWords.bulk("off"));
        }
        List<String> flags = new ArrayList<>(List.of("on"));
        if (terms.prefixes() != null) {
            flags.add("bcast");
        }
        if (terms.choice() != Choice.ALL) {
            boolean isOptIn = terms.choice() == Choice.OPT_IN;
            flags.add(isOptIn ? "optin" : "optout");
            if (tracking.isCachingSaid()) {
                flags.add(isOptIn ? "caching-yes" : "caching-no");
            }
        }
        if (terms.isWithoutOwn()) {
            flags.add("noloop");
        }
        if (tracking.isTargetLost()) {
            flags.add("broken_redirect");
        }
        return flags.stream().map(ServerWords::bulk).toList();
    }
}
