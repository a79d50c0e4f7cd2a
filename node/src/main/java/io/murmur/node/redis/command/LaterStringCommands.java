package io.murmur.node.redis.command;

import io.murmur.model.Cell;
import io.murmur.node.redis.Command;
import io.murmur.node.redis.Command.Flag;
import io.murmur.node.redis.CommandCall;
import io.murmur.node.redis.CommandFamily;
import io.murmur.node.redis.CommandGroup;
import io.murmur.node.redis.CommandRefusal;
import io.murmur.node.redis.CommandRequest;
import io.murmur.node.redis.KeyPlaces;
import io.murmur.node.redis.Keyspace;
import io.murmur.node.redis.Reply;
import io.murmur.quorum.paxos.ChangeFunction;
import io.murmur.quorum.paxos.ChangeFunction.Step;
import java.util.ArrayList;
import java.util.List;

/** Commands on strings that have come with Redis 8.4 and Valkey 9: DIGEST, DELEX, DELIFEQ, MSETEX and INCREX. */
public final class LaterStringCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final int mostBytes;

    /** @param mostBytes of a value */
    public LaterStringCommands(Keyspace keyspace, int mostBytes) {
        this.keyspace = keyspace;
        this.mostBytes = mostBytes;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.STRING;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.reading(
                                "digest",
                                2,
                                KeyPlaces.ONE,
                                "8.4.0",
                                "Returns the XXH3 digest of a string.",
                                this::digest)
                        .with(Flag.FAST),
                Command.changing(
                                "delex",
                                -2,
                                KeyPlaces.ONE,
                                "8.4.0",
                                "Deletes a key if it holds a value, or does not.",
                                this::deleteIf)
                        .with(Flag.FAST),
                Command.changing(
                                "delifeq",
                                3,
                                KeyPlaces.ONE,
                                "9.0.0",
                                "Deletes a key if it holds a value.",
                                call -> delete(
                                        call, Condition.equal(call.request().word(2))))
                        .with(Flag.FAST),
                Command.writing(
                                "msetex",
                                -4,
                                new KeyPlaces(0, 0, 2, 1),
                                "8.4.0",
                                "Sets keys together, with one expiry.",
                                this::setAll)
                        .with(Flag.DENYOOM, Flag.MOVABLEKEYS),
                Command.changing(
                                "increx",
                                -2,
                                KeyPlaces.ONE,
                                "8.8.0",
                                "Adds to a key's number within bounds, and sets when it expires.",
                                this::increment)
                        .with(Flag.DENYOOM, Flag.FAST));
    }

    private void digest(CommandCall call) {
        keyspace.get(
                call,
                call.request().word(1),
                found -> call.answer(
                        found == null ? Reply.NIL : new Reply.Bulk(StringDigests.of(StringChanges.bytes(found)))));
    }

    private void deleteIf(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            delete(call, Condition.ALWAYS);
            return;
        }
        Condition condition = request.size() == 4 ? SetOptions.comparison(request, 2) : null;
        if (condition == null) {
            throw new CommandRefusal("ERR wrong number of arguments for 'delex' command");
        }
        delete(call, condition);
    }

    private void delete(CommandCall call, Condition condition) {
        ChangeFunction<Reply> change = (current, now) -> current != null && condition.isMetBy(current)
                ? new Step.Remove<>(Reply.ONE)
                : new Step.Keep<>(Reply.ZERO);
        keyspace.change(call, call.request().word(1), change, call::answer);
    }

    private void increment(CommandCall call) {
        BoundedIncrement increment = BoundedIncrement.of(call.request(), keyspace.wallMillis());
        keyspace.change(call, call.request().word(1), increment.change(Lifetime.of(call.cache())), call::answer);
    }

    private void setAll(CommandCall call) {
        CommandRequest request = call.request();
        long count = request.integer(1);
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw new CommandRefusal("ERR invalid numkeys value");
        }
        if (count * 2 + 2 > request.size()) {
            throw new CommandRefusal("ERR wrong number of key-value pairs");
        }
        int end = (int) count * 2 + 2;
        SetOptions options = SetOptions.ofMany(request, end, request.size());
        Lifetime said = options.lifetime(request, keyspace.wallMillis());
        Lifetime fresh = said == null ? Lifetime.of(call.cache()) : said;
        Lifetime lifetime = options.keepsExpiry() ? new Lifetime.Kept(fresh) : fresh;
        List<byte[]> keys = new ArrayList<>();
        for (int place = 2; place < end; place += 2) {
            keys.add(request.word(place));
            if (request.word(place + 1).length > mostBytes) {
                throw new CommandRefusal(StringChanges.TOO_LONG);
            }
        }
        keyspace.together(
                call,
                keys,
                staged -> {
                    List<Cell.Live> found = new ArrayList<>();
                    staged.getAll(call, keys, found::addAll);
                    if (!found.stream().allMatch(options.condition()::isMetBy)) {
                        return Reply.ZERO;
                    }
                    for (int i = 0; i < keys.size(); i++) {
                        byte[] value = request.word(2 * i + 3);
                        staged.change(
                                call,
                                keys.get(i),
                                StringChanges.set(value, lifetime, Condition.ALWAYS, Reply.OK, Reply.OK),
                                done -> {});
                    }
                    return Reply.ONE;
                },
                call::answer);
    }
}
