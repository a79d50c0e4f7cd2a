package io.murmur.redis.command.data;

import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Builds the reply to LCS with the IDX option, which lists the matching ranges of two strings.
 *
 * @param minLength the minimum length of a reported match
 */
record LcsMatchesReply(long minLength, boolean withLengths) {

    Reply of(CommonSubsequence common) {
        List<Reply> matches = common.matches().stream()
                .filter(match -> match.length() >= minLength)
                .map(this::of)
                .toList();
        return new Reply.Pairs(List.of(
                Map.entry(Reply.bulk("matches"), new Reply.Array(matches)),
                Map.entry(Reply.bulk("len"), Reply.number(common.length()))));
    }

    private Reply of(CommonSubsequence.Match match) {
        List<Reply> items = new ArrayList<>();
        items.add(range(match.firstStart(), match.firstEnd()));
        items.add(range(match.secondStart(), match.secondEnd()));
        if (withLengths) {
            items.add(Reply.number(match.length()));
        }
        return new Reply.Array(items);
    }

    private static Reply range(int start, int end) {
        return Reply.array(Reply.number(start), Reply.number(end));
    }
}
