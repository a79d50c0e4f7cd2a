package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Limits;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.DumpedValue;
import java.util.List;

/** DUMP and RESTORE: keys on their way from one server to another, in the form that Redis gives them. */
public final class DumpCommands implements CommandGroup {

    /** Small elements take twice their own bytes in some encodings. */
    private static final int MOST_BYTES = 2 * Limits.VALUE_CEILING_BYTES;

    /** So many times as long as a payload its value may well be. */
    private static final int COMPRESSION = 16;

    private static final Reply TAKEN = Reply.error("BUSYKEY Target key name already exists.");

    private final Keyspace keyspace;

    public DumpCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.GENERIC;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.reading(
                        "dump",
                        2,
                        KeyPlaces.ONE,
                        "2.6.0",
                        "Returns the value of a key as Redis writes it.",
                        this::dump),
                restoring("restore", "2.6.0", "Sets a key to a value that DUMP has returned."),
                restoring("restore-asking", "3.0.0", "Does the same, for nodes of a Redis Cluster that send keys."));
    }

    private Command restoring(String name, String since, String summary) {
        return Command.writing(name, -4, KeyPlaces.ONE, since, summary, this::restore)
                .with(Flag.DENYOOM);
    }

    private void dump(CommandCall call) {
        keyspace.get(call, call.request().word(1), found -> {
            if (found == null) {
                call.answer(Reply.NIL);
                return;
            }
            // Not all of its fields have expired while it was there.
            long now = Math.min(keyspace.wallMillis(), found.expiresAtMillis() - 1);
            call.work(
                    found.value().length,
                    () -> new Reply.Bulk(DumpPayload.write(DumpedValue.toRedis(found, now))),
                    call::answer);
        });
    }

    private void restore(CommandCall call) {
        CommandRequest request = call.request();
        Options options = Options.of(request);
        call.work(
                (long) request.word(3).length * COMPRESSION,
                () -> replacement(call, options),
                replacement -> keyspace.change(
                        call,
                        request.word(1),
                        (current, now) -> current != null && !options.replaces
                                ? new Step.Keep<>(TAKEN)
                                : replacement.apply(current, now),
                        call::answer));
    }

    /** What is said behind a payload. */
    private record Options(boolean replaces, boolean isAbsolute) {

        /** How long a key was not used, and how often it was, is checked, and of no use here. */
        static Options of(CommandRequest request) {
            boolean replaces = false;
            boolean isAbsolute = false;
            String use = "";
            for (int place = 4; place < request.size(); place++) {
                boolean hasNext = place + 1 < request.size();
                if (request.is(place, "REPLACE")) {
                    replaces = true;
                } else if (request.is(place, "ABSTTL")) {
                    isAbsolute = true;
                } else if (request.is(place, "IDLETIME") && hasNext && !use.equals("FREQ")) {
                    use = "IDLETIME";
                    check(request.integer(++place) >= 0, "ERR Invalid IDLETIME value, must be >= 0");
                } else if (request.is(place, "FREQ") && hasNext && !use.equals("IDLETIME")) {
                    use = "FREQ";
                    long frequency = request.integer(++place);
                    check(frequency >= 0 && frequency <= 255, "ERR Invalid FREQ value, must be >= 0 and <= 255");
                } else {
                    throw CommandRefusal.syntax();
                }
            }
            return new Options(replaces, isAbsolute);
        }
    }

    private static void check(boolean isWell, String error) {
        if (!isWell) {
            throw new CommandRefusal(error);
        }
    }

    /** Returns what puts the value in its place. What is wrong with it is told only if the place is free, as in Redis. */
    private ChangeFunction<Reply> replacement(CommandCall call, Options options) {
        try {
            CommandRequest request = call.request();
            long millis = request.integer(2);
            check(millis >= 0, "ERR Invalid TTL value, must be >= 0");
            byte[] value = DumpedValue.fromRedis(DumpPayload.read(request.word(3), MOST_BYTES));
            Lifetime lifetime = millis == 0
                    ? Lifetime.of(call.cache())
                    : options.isAbsolute ? Lifetime.atUnixTime(millis, keyspace.leadMillis()) : new Lifetime.In(millis);
            return (current, now) -> ExpiryChanges.put(value, lifetime.expiresAtMillis(null, now), now, Reply.OK);
        } catch (DumpException e) {
            return (current, now) -> new Step.Keep<>(Reply.error("ERR " + e.getMessage()));
        } catch (CommandRefusal e) {
            return (current, now) -> new Step.Keep<>(e.reply());
        }
    }
}
