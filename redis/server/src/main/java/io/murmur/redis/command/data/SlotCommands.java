package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements CLUSTER COUNTKEYSINSLOT and GETKEYSINSLOT, which see the same keys as DBSIZE and KEYS. The slots of
 * other masters are empty.
 */
record SlotCommands(Keyspace keyspace) implements CommandGroup {

    private static final int MAX_KEYS = 10_000;
    private static final int MAX_KEY_BYTES = 1 << 20;
    private static final String INVALID_LISTING = "ERR Invalid slot or number of keys";

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("cluster|countkeysinslot", this::count);
        handlers.add("cluster|getkeysinslot", this::list);
    }

    private void count(CommandCall call) {
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        FullKeyScan.count(keyspace, reply, slotOf(call, "ERR Invalid slot"), count -> reply.send(Reply.number(count)));
    }

    private void list(CommandCall call) {
        SlotSet slot = slotOf(call, INVALID_LISTING);
        long max = call.request().integer(3);
        check(max >= 0, INVALID_LISTING);
        if (max == 0) {
            call.reply(Reply.EMPTY_ARRAY);
            return;
        }
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        List<Reply> found = new ArrayList<>();
        long[] bytes = {0};
        Runnable send = () -> reply.send(new Reply.Array(found));
        FullKeyScan.list(
                keyspace,
                reply,
                slot,
                null,
                page -> {
                    for (Key key : page) {
                        found.add(new Reply.Bulk(key.bytes()));
                        bytes[0] += key.bytes().length;
                        if (found.size() == Math.min(max, MAX_KEYS) || bytes[0] >= MAX_KEY_BYTES) {
                            send.run();
                            return;
                        }
                    }
                },
                send);
    }

    /** Returns the slot that a command names, or no slot if the client does not see it. */
    private static SlotSet slotOf(CommandCall call, String error) {
        long slot = call.request().integer(2);
        check(slot >= 0 && slot < Slots.COUNT, error);
        return call.session().visibleSlots().within((int) slot, (int) slot);
    }
}
