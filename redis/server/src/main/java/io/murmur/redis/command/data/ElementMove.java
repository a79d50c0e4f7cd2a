package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.ElementList;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Elements that go from one end of a list to an end of another, as LMOVE and LMOVEM have it.
 *
 * @param least fewer stay where they are
 * @param most as many at most
 * @param isOneByOne whether each is added before the next one is taken; otherwise they keep their order
 */
record ElementMove(boolean fromLeft, boolean toLeft, long least, long most, boolean isOneByOne) {

    static ElementMove ofOne(boolean fromLeft, boolean toLeft) {
        return new ElementMove(fromLeft, toLeft, 1, 1, true);
    }

    /**
     * Reads what stands behind the two keys.
     *
     * @param place where it may say how many
     */
    static ElementMove of(CommandRequest request, int place) {
        boolean fromLeft = ListCommands.isLeft(request, 3);
        boolean toLeft = ListCommands.isLeft(request, 4);
        if (request.size() == place) {
            return ofOne(fromLeft, toLeft);
        }
        boolean isExact = request.is(place, "EXACTLY");
        if (request.size() != place + 3
                || (!isExact && !request.is(place, "COUNT"))
                || (!request.is(place + 2, "OBO") && !request.is(place + 2, "BULK"))) {
            throw CommandRefusal.syntax();
        }
        long count = CountedKeys.wanted(request, place + 1);
        return new ElementMove(fromLeft, toLeft, isExact ? count : 1, count, request.is(place + 2, "OBO"));
    }

    /** Moves them, and returns them in the order that they have there; none when there are too few. */
    List<Word> between(ElementList source, ElementList target) {
        if (source.size() < least) {
            return List.of();
        }
        List<Word> moved = new ArrayList<>(ListCommands.popped(source, fromLeft, most));
        // Those from the right come the last one first.
        if (isOneByOne ? toLeft : !fromLeft) {
            Collections.reverse(moved);
        }
        target.changing().addAll(toLeft ? 0 : target.size(), moved);
        return moved;
    }
}
