package io.murmur.redis.command.data;

import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Answer of LCS with IDX: where two strings have the same.
 *
 * @param leastLength of a match that is told
 */
record CommonMatches(long leastLength, boolean withLengths) {

    Reply of(CommonSubsequence common) {
        List<Reply> matches = common.matches().stream()
                .filter(match -> match.length() >= leastLength)
                .map(this::of)
                .toList();
        return new Reply.Pairs(List.of(
                Map.entry(Reply.bulk("matches"), new Reply.Items(matches)),
                Map.entry(Reply.bulk("len"), Reply.number(common.length()))));
    }

    private Reply of(CommonSubsequence.Match match) {
        List<Reply> items = new ArrayList<>();
        items.add(ends(match.firstStart(), match.firstEnd()));
        items.add(ends(match.secondStart(), match.secondEnd()));
        if (withLengths) {
            items.add(Reply.number(match.length()));
        }
        return new Reply.Items(items);
    }

    private static Reply ends(int start, int end) {
        return new Reply.Items(List.of(Reply.number(start), Reply.number(end)));
    }
}
