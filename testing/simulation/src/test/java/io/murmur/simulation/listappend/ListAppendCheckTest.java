package io.murmur.simulation.listappend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.murmur.simulation.listappend.Anomaly.Kind;
import io.murmur.simulation.listappend.ListTransaction.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks handwritten histories. Semicolons separate the transactions. Each has a start and an end in milliseconds, any
 * of the words {@code aborted}, {@code unknown}, {@code plain}, {@code piped} and {@code piped2} (two lanes, in which
 * equal starts mean one packet), and operations: {@code x+1} appends, {@code x=1} replaces, {@code x!} deletes, and
 * {@code x:1,2} reads.
 */
class ListAppendCheckTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            own append is missing      | INTERNAL           | 0 1 x+1 x:
            read is not repeatable     | INTERNAL           | 0 9 x+1; 0 9 x: x:1
            own later append is read   | INTERNAL           | 0 1 x:1 x+1
            own deletion is ignored    | INTERNAL           | 0 1 x+1; 2 3 x! x:1
            element of another key     | UNWRITTEN_ELEMENT  | 0 1 y+1; 2 3 x:1
            append is applied twice    | DUPLICATE          | 0 1 unknown x+1; 2 3 x:1,1
            two orders                 | INCOMPATIBLE_ORDER | 0 9 x+1; 0 9 x+2; 0 9 x:1,2; 0 9 x:2,1
            lost update                | INCOMPATIBLE_ORDER | 0 9 x: x+1; 0 9 x: x+2
            lost update by replacement | INCOMPATIBLE_ORDER | 0 1 x=1; 2 9 x:1 x=2; 2 9 x:1 x=3
            write does not follow read | INCOMPATIBLE_ORDER | 0 9 x+1; 0 9 x:1,2; 0 9 x: x+2
            replacement keeps the list | INCOMPATIBLE_ORDER | 0 1 x+1; 2 3 x=2; 4 5 x:1,2
            blind write is repeated    | INCOMPATIBLE_ORDER | 0 9 x=1; 1 2 x:1 x+2; 3 4 x:1 x+3
            plain write repeats late   | INCOMPATIBLE_ORDER | 0 1 plain x=1; 2 9 x:1 x+2; 4 5 x:1 x+3
            lost append                | LOST_APPEND        | 0 1 x+1; 2 3 x+2; 4 5 x:2
            lost after a replacement   | LOST_APPEND        | 0 1 x=1; 2 3 x+2; 4 5 x:1
            aborted read               | G1A                | 0 1 aborted x+1; 2 3 x:1
            aborted plain write        | G1A                | 0 1 aborted plain x=1; 2 3 x:1
            intermediate read          | G1B                | 0 9 x+1 x+2; 0 9 x:1
            read before own deletion   | G1B                | 0 9 x+1 x!; 0 9 x:1
            write cycle                | G0                 | 0 9 x+1 y+1; 0 9 x+2 y+2; 0 9 x:1,2; 0 9 y:2,1
            appends against real time  | G0                 | 0 1 x+1; 2 3 x+2; 4 5 x:2,1
            interleaved blind writes   | G0                 | 0 5 x=1 y=1; 0 5 x=2 y=2; 6 7 x:1; 6 7 y:2
            reordered pipeline         | G0                 | 0 8 piped x+1; 0 9 piped x+2; 0 9 x:2,1
            reordered plain writes     | G0                 | 0 4 piped plain x=1; 0 5 piped plain x=2; 6 7 x:1
            circular information flow  | G1C                | 0 9 x+1 y:1; 0 9 y+1 x:1
            read from the future       | G1C                | 0 1 x:1; 2 3 unknown x+1
            plain write from future    | G1C                | 0 1 x:1; 2 3 plain x=1
            read sees later command    | G1C                | 0 8 piped x:1; 0 9 piped plain x=1
            fractured read             | G_SINGLE           | 0 9 x+1 y+1; 0 9 x:1 y:
            fractured blind write      | G_SINGLE           | 0 1 x=1 y=1; 2 9 x=2 y=2; 2 9 x:2 y:1
            fractured deletion         | G_SINGLE           | 0 1 x=1 y=1; 2 9 x! y!; 2 9 x: y:1
            half of an unknown outcome | G_SINGLE           | 0 1 unknown x+1 y+1; 2 3 x:1; 4 5 y:
            stale read                 | G_SINGLE           | 0 1 x+1; 2 3 x:; 4 5 x:1
            timestamp inversion        | G_SINGLE           | 0 9 x: y:1; 1 2 x+1; 3 4 y+1; 10 11 x:1
            overwritten plain write    | G0                 | 0 1 plain x=1; 2 3 plain x=2; 4 5 x:1
            reads go back in time      | G_SINGLE           | 0 1 x=1; 2 3 unknown plain x=2; 4 5 x:2; 6 7 x:1
            deleted list reappears     | G0                 | 0 1 x+1; 2 3 x!; 4 5 x:1
            stale deletion             | G0                 | 0 1 x!; 2 3 x=1; 4 5 x:
            pipeline misses own append | G0                 | 0 8 piped x+1; 0 9 piped x:
            pipeline misses own SET    | G0                 | 0 1 x=1; 2 8 piped plain x=2; 2 9 piped x:1
            flag overtakes its data    | G_SINGLE           | 0 8 piped x+1; 0 9 piped y+1; 1 2 x: y:1
            read overtakes a read      | G_SINGLE           | 0 8 piped x:1; 0 9 piped x:; 0 9 x+1
            reads are no snapshot      | G_SINGLE           | 0 8 piped x:1; 0 9 piped y:; 0 9 x+1 y+1
            both reads overtake        | G2                 | 0 9 piped x=1; 0 9 piped y:; 0 9 piped2 y=1; 0 9 piped2 x:
            pipeline reads older SET   | G0                 | 0 9 piped x=1; 0 9 piped x=2; 0 9 piped x:1
            order through two lanes    | G_SINGLE           | 0 9 piped x+1; 0 9 piped piped2; 0 9 piped2 y+1; 1 2 x: y:1
            gap after a crash          | G_SINGLE           | 0 1 piped unknown x+1; 0 1 piped unknown y+1; 2 3 x: y:1
            unknown write is overtaken | G0                 | 0 8 piped unknown x+1; 0 9 piped x+2; 10 11 x:2,1
            read overtakes unknown     | G_SINGLE           | 0 8 piped unknown x+1; 0 9 piped x:; 10 11 x:1
            write after a failed write | NOT_A_PREFIX       | 0 1 piped aborted x+1; 0 1 piped z:; 0 1 piped y+1
            write skew                 | G2                 | 0 9 x: y+1; 0 9 y: x+1
            skew of replacements       | G2                 | 0 1 x=1 y=1; 2 9 x:1 y=2; 2 9 y:1 x=2
            long fork                  | G2                 | 0 9 x+1; 0 9 y+1; 0 9 x:1 y:; 0 9 x: y:1
            """)
    void findsAnomaly(String description, Kind kind, String history) {
        List<Anomaly> anomalies = check(history);
        assertThat(anomalies).as(description).isNotEmpty();
        assertThat(anomalies.getFirst().kind()).as(anomalies.toString()).isEqualTo(kind);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            own writes are read          | 0 1 x+1; 2 3 x+2 x:1,2 x=3 x+4 x:3,4; 4 5 x:3,4 x! x:
            no inversion without order   | 0 9 x: y:1; 1 3 x+1; 3 4 y+1; 10 11 x:1
            unknown outcome is late      | 0 1 unknown x+1; 2 3 x:; 4 5 x:1
            unknown outcome never occurs | 0 1 unknown x+1 y+1; 2 3 x+2; 4 5 x:2 y:
            append is overwritten unread | 0 5 x=1; 2 3 x+2; 6 7 x:1
            concurrent blind writes      | 0 9 x=1 y=1; 0 9 x=2 y=2; 1 2 x:2 y:2; 3 4 x:1 y:1
            plain write is repeated      | 0 9 plain x=1; 1 2 x:1 x+2; 3 4 x:1; 5 6 x:1 x+3; 10 11 x:1
            read spans a plain write     | 0 2 plain x=1; 1 9 x:1 y:1; 3 4 x:1; 5 6 y+1; 7 8 x:1
            unknown plain write repeats  | 0 1 unknown plain x=1; 2 3 x:1; 4 5 x=2; 6 7 x:1
            either deletion is possible  | 0 9 x!; 0 9 x!; 1 2 x: x+1; 3 4 x: x+2; 5 6 x:
            lanes are independent        | 0 8 piped x+1; 0 9 piped2 y+1; 1 2 x: y:1
            prefix after a crash         | 0 1 piped unknown x+1; 0 1 piped unknown y+1; 2 3 x:1 y:
            nothing after a crash        | 0 1 piped unknown x+1; 0 1 piped unknown y+1; 2 3 x: y:
            write after an error reply   | 0 1 piped unknown x+1; 2 3 piped x+2; 10 11 x:2,1
            retry of a failed write      | 0 1 piped aborted x+1; 2 3 piped x+2
            write after a failed read    | 0 1 piped aborted x:; 0 1 piped y+1
            failure in another lane      | 0 1 piped aborted x+1; 0 1 piped2 y+1
            SET is read before its reply | 0 8 piped plain x=1; 0 9 piped x:1 y+1; 1 2 x:1 y:1; 10 11 x:1
            """)
    void acceptsValidHistory(String description, String history) {
        assertThat(check(history)).as(description).isEmpty();
    }

    @Test
    void explainsShortestCycleWithOnlyItsKeys() {
        assertThat(check("0 9 x: y:1,2 z:; 1 2 x+1; 3 4 y+1; 3 5 y+2; 10 11 x:1"))
                .singleElement()
                .hasToString("""
                        G_SINGLE: no order satisfies all of these:
                          T1 read x before the write of T2
                          T2 ended before T4 started
                          T4 wrote y, which T1 read
                        where
                          T1 (committed, 0.000 to 9.000 ms): [read x [], read y [1, 2]] and 1 more
                          T2 (committed, 1.000 to 2.000 ms): [append x 1]
                          T4 (committed, 3.000 to 5.000 ms): [append y 2]""");
    }

    @Test
    void explainsOrderOfBlindWritesByRealTime() {
        assertThat(check("0 1 x=1; 2 3 x=2; 4 5 x:1")).singleElement().hasToString("""
                G0: no order satisfies all of these:
                  T1 wrote x before the write of T2, because T1 ended before T2 started
                  T2 wrote x before the write of T1, because T2 ended before T3 started
                where
                  T1 (committed, 0.000 to 1.000 ms): [replace x 1]
                  T2 (committed, 2.000 to 3.000 ms): [replace x 2]
                  T3 (committed, 4.000 to 5.000 ms): [read x [1]]""");
    }

    @Test
    void rejectsHistoryThatReusesAnElement() {
        assertThatIllegalArgumentException().isThrownBy(() -> check("0 1 x+1; 2 3 x=1"));
    }

    private static List<Anomaly> check(String text) {
        List<ListTransaction> history = new ArrayList<>();
        for (String transaction : text.split("; ", -1)) {
            List<String> words = List.of(transaction.split(" "));
            history.add(new ListTransaction(
                    "T" + (history.size() + 1),
                    new ListTransaction.Position(
                            words.stream()
                                    .filter(word -> word.startsWith("piped"))
                                    .toList(),
                            Long.parseLong(words.get(0))),
                    words.stream().flatMap(ListAppendCheckTest::operation).toList(),
                    words.contains("plain"),
                    Long.parseLong(words.get(0)) * 1_000_000,
                    Long.parseLong(words.get(1)) * 1_000_000,
                    words.contains("aborted")
                            ? Outcome.ABORTED
                            : words.contains("unknown") ? Outcome.UNKNOWN : Outcome.COMMITTED));
        }
        return ListAppendCheck.check(history);
    }

    private static Stream<ListOperation> operation(String word) {
        if (!word.matches("[xyz].+")) {
            return Stream.of();
        }
        String key = word.substring(0, 1);
        String argument = word.substring(2);
        return Stream.of(
                switch (word.charAt(1)) {
                    case '+' -> new ListOperation.Append(key, Long.parseLong(argument));
                    case '=' -> new ListOperation.Replace(key, Long.parseLong(argument));
                    case '!' -> new ListOperation.Delete(key);
                    default -> ListOperation.Read.of(key, argument);
                });
    }
}
