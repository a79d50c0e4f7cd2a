package io.murmur.scenarios.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Builds the exchanges of handwritten histories. */
final class Exchanges {

    private Exchanges() {}

    /**
     * Parses lines such as {@code a 0 9 GET x > +1,}: a connection, a start, an end, a request, and its replies. Equal
     * starts mean one packet, and the connection {@code slot} has slot order. Replies are in RESP, with a space for a
     * line break and an underscore for a space.
     */
    static List<Exchange> parse(String... lines) {
        List<Exchange> exchanges = new ArrayList<>();
        for (String line : lines) {
            String[] sides = line.split(" > ", 2);
            String[] words = sides[0].split(" ", 4);
            Iterator<String> resp = Stream.of(sides)
                    .skip(1)
                    .flatMap(text -> Stream.of(text.split(" ")))
                    .map(word -> word.replace('_', ' '))
                    .iterator();
            List<RedisReply> replies = new ArrayList<>();
            while (resp.hasNext()) {
                replies.add(Objects.requireNonNull(RedisReply.parse(resp)));
            }
            long start = Duration.ofSeconds(Long.parseLong(words[1])).toNanos();
            long end = Duration.ofSeconds(Long.parseLong(words[2])).toNanos();
            exchanges.add(new Exchange(
                    words[0],
                    exchanges.size(),
                    !words[0].equals("slot"),
                    start,
                    Exchange.commandsOf(words[3]),
                    replies,
                    start,
                    end));
        }
        return exchanges;
    }
}
