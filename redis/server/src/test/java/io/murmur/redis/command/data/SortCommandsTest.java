package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SortCommandsTest {

    private final Transcript transcript = new Transcript();

    private void check(String expected) {
        transcript.check(expected);
    }

    @Test
    void sortsNumericallyOrAlphabetically() {
        check("""
                > RPUSH list 10 9 -1 2.5 9
                5
                > SORT list
                ["-1", "2.5", "9", "9", "10"]
                > SORT list DESC
                ["10", "9", "9", "2.5", "-1"]
                > SORT list ALPHA
                ["-1", "10", "2.5", "9", "9"]
                > SORT_RO list LIMIT 1 2
                ["2.5", "9"]
                > SORT list LIMIT -5 -5 ASC
                ["-1", "2.5", "9", "9", "10"]
                > SORT list LIMIT 9 9
                []
                > SORT nothing
                []
                > RPUSH list x
                6
                > SORT list
                (error) ERR One or more scores can't be converted into double
                > SET string 1
                OK
                > SORT string
                (error) WRONGTYPE Operation against a key holding the wrong kind of value
                """);
    }

    @Test
    void byAndGetReadExternalKeysAndFields() {
        check("""
                > SADD ids 1 2 3
                3
                > MSET weight_1 30 weight_3 10 name_1 one name_2 two
                OK
                > HSET user_1 age 7 name Eve
                2
                > HSET user_2 age 5
                1
                > SORT ids BY weight_*
                ["2", "3", "1"]
                > SORT ids BY user_*->age DESC
                ["1", "2", "3"]
                > SORT ids GET # GET name_* GET user_*->name GET name_1 GET user_*
                ["1", "one", "Eve", nil, nil, "2", "two", nil, nil, nil, "3", nil, nil, nil, nil]
                > SORT ids BY name_* ALPHA
                ["3", "1", "2"]
                > SORT ids BY name_*
                (error) ERR One or more scores can't be converted into double
                """);
    }

    @Test
    void byNosortPreservesOrder() {
        check("""
                > RPUSH list 3 1 2
                3
                > SORT list BY nosort
                ["3", "1", "2"]
                > SORT list BY nosort DESC LIMIT 0 2
                ["2", "1"]
                > ZADD scored 3 a 2 c 1 b
                3
                > SORT scored BY nosort
                ["b", "c", "a"]
                > SORT scored ALPHA
                ["a", "b", "c"]
                """);
    }

    @Test
    void storeOverwritesDestination() {
        check("""
                > RPUSH list 3 1 2
                3
                > SET target 1 EX 10
                OK
                > SORT list GET # GET none_* STORE target
                6
                > LRANGE target 0 -1
                ["1", "", "2", "", "3", ""]
                > TTL target
                -1
                > SORT nothing STORE target
                0
                > EXISTS target
                0
                > SORT_RO list STORE target
                (error) ERR syntax error
                > SORT list LIMIT 1
                (error) ERR syntax error
                > SORT list LIMIT x 1
                (error) ERR value is not an integer or out of range
                """);
    }

    @Test
    void sortsInTransactionsAndScripts() {
        check("""
                > MULTI
                OK
                > RPUSH {k}list 1 2
                QUEUED
                > MSET {k}w1 2 {k}w2 1
                QUEUED
                > SORT {k}list BY {k}w* STORE {k}sorted
                QUEUED
                > LRANGE {k}sorted 0 -1
                QUEUED
                > EXEC
                [2, OK, 2, ["2", "1"]]
                > EVAL "return redis.call('SORT', KEYS[1], 'BY', '{k}w*', 'GET', '{k}w*')" 1 {k}list
                ["1", "2"]
                """);
    }

    @Test
    void limitsPatternLookups() {
        transcript.commands.execute("RPUSH list "
                + IntStream.range(0, 1000).mapToObj(Integer::toString).collect(Collectors.joining(" ")));
        String patterns =
                IntStream.range(0, 400).mapToObj(i -> " GET a" + i + "*").collect(Collectors.joining());

        assertThat(transcript.commands.execute("SORT list" + patterns))
                .isEqualTo("(error) ERR 1000 elements with 400 BY or GET patterns need too many lookups; sort a"
                        + " shorter list or use LIMIT");
        assertThat(transcript.commands.execute("SORT list LIMIT 0 1" + patterns))
                .startsWith("[nil, nil");
    }
}
