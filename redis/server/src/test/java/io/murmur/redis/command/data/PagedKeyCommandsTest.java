package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands for keys of any type on paged collections. */
class PagedKeyCommandsTest {

    private final CommandLine redis = new CommandLine();

    private void fill(String command) {
        redis.keyspace.useTinyPages();
        for (int index = 1; index <= 100; index++) {
            assertThat(redis.execute(command.replace("#", Integer.toString(index))))
                    .doesNotContain("error");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "list, quicklist, RPUSH key #, LRANGE key 0 -1",
        "hash, hashtable, HSET key # v#, HMGET key 1 50 100 0",
        "stream, stream, XADD key #-0 f v, XRANGE key - +",
        "set, hashtable, SADD key #, SORT key",
        "zset, skiplist, ZADD key # m#, ZRANGE key 0 -1 WITHSCORES"
    })
    void preservesContent(String type, String encoding, String add, String read) {
        fill(add);
        String content = redis.execute(read);
        List<byte[]> restore = CommandLine.words("RESTORE restored 0");
        restore.add(((Reply.Bulk) send(CommandLine.words("DUMP key"))).bytes());

        assertThat(send(restore)).isEqualTo(Reply.OK);
        assertThat(redis.execute("EXPIRE restored 100")).isEqualTo("1");
        assertThat(redis.execute("COPY restored copy")).isEqualTo("1");
        assertThat(redis.execute("RENAME copy key")).isEqualTo("OK");
        assertThat(redis.execute("DEL restored")).isEqualTo("1");

        assertThat(redis.execute(read)).isEqualTo(content).contains("100");
        assertThat(redis.execute("TTL key")).isEqualTo("100");
        assertThat(redis.execute("TYPE key")).isEqualTo(type);
        assertThat(redis.execute("OBJECT ENCODING key")).contains(encoding);
        assertThat(redis.execute("SCAN 0 COUNT 1000 TYPE " + type)).contains("key");
        assertThat(redis.execute("GET key")).contains("WRONGTYPE");
    }

    private Reply send(List<byte[]> words) {
        return redis.send(new CommandRequest(words.toArray(byte[][]::new)));
    }

    @Test
    void sortsByFieldsOfPagedHashes() {
        fill("RPUSH list #");
        fill("HSET hash7 f# -#");
        fill("HSET hash9 f# -1#");

        assertThat(redis.execute("SORT list BY hash*->f50 LIMIT 0 2 GET # GET hash*->f3"))
                .isEqualTo("[\"9\", \"-13\", \"7\", \"-3\"]");
        assertThat(redis.execute("SORT list DESC STORE list")).isEqualTo("100");
        assertThat(redis.execute("LINDEX list 40")).isEqualTo("\"60\"");
    }
}
