package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;
import static io.murmur.benchmarks.loads.Replies.number;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.Lists;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Keys of all types, as an RDB file and as a file of {@code RESTORE} commands. Valkey or Redis writes both. */
record Dump(Path rdb, Path commands) {
    private static final int KEYS_PER_READ = 1_000;

    /**
     * Creates the keys: 50 % strings, 20 % hashes, 10 % each lists and sets, and 5 % each sorted sets and streams. One
     * in 33 has more than 4 KiB, and a third has a TTL.
     */
    private static final String FILL = """
            math.randomseed(1)
            local function text(min, max)
              local part = redis.sha1hex(math.random())
              return string.sub(string.rep(part, max / 40 + 1), 1, math.random(min, max))
            end
            for i = 1, tonumber(ARGV[1]) do
              local key, kind, isLarge = 'key:' .. i, i % 20, i % 33 == 0
              if kind < 10 then
                redis.call('SET', key, isLarge and text(5000, 20000) or text(20, 500))
              else
                for n = 1, isLarge and math.random(200, 500) or math.random(2, 20) do
                  if kind < 14 then redis.call('HSET', key, 'field' .. n, text(10, 40))
                  elseif kind < 16 then redis.call('RPUSH', key, text(10, 40))
                  elseif kind < 18 then redis.call('SADD', key, text(10, 40))
                  elseif kind < 19 then redis.call('ZADD', key, math.random(1000000), text(10, 40))
                  else redis.call('XADD', key, n, 'event', text(10, 40)) end
                end
              end
              if math.random(3) == 1 then redis.call('EXPIRE', key, math.random(10000, 100000)) end
            end
            return 'filled'
            """;

    /** Creates the keys {@code key:1} to {@code key:KEYS} in a temporary server. */
    static Dump create(String program, Path folder, int keys) throws IOException {
        Dump dump = new Dump(folder.resolve("dump.rdb"), folder.resolve("restore.resp"));
        try (OriginalRedis server = OriginalRedis.start(Path.of(program), folder);
                RedisPool redis = new RedisPool(List.of(server.port()), List.of());
                Writer out = Files.newBufferedWriter(dump.commands, ISO_8859_1)) {
            is("filled").accept(redis.call("EVAL", FILL, 0, keys));
            redis.call("SAVE");
            for (List<Integer> chunk : Data.chunks(keys, KEYS_PER_READ)) {
                List<String> names = Lists.transform(chunk, number -> "key:" + (number + 1));
                List<Object> values = redis.callAll(Lists.transform(names, key -> List.of("DUMP", key)));
                List<Object> ttls = redis.callAll(Lists.transform(names, key -> List.of("PTTL", key)));
                StringBuilder commands = new StringBuilder();
                for (int i = 0; i < names.size(); i++) {
                    long ttl = Math.max(0, number(ttls.get(i)));
                    RespConnection.encode(commands, "RESTORE", names.get(i), ttl, values.get(i));
                }
                out.append(commands);
            }
        }
        return dump;
    }

    /** Loads the file {@code dump.rdb} of a folder into a temporary server, and returns its number of keys. */
    static long countKeys(String program, Path folder) throws IOException {
        try (OriginalRedis server = OriginalRedis.start(Path.of(program), folder);
                RespConnection redis = new RespConnection(server.port())) {
            return number(redis.call("DBSIZE"));
        }
    }
}
