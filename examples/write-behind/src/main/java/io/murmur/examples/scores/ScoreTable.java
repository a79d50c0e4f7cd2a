package io.murmur.examples.scores;

import io.murmur.client.CacheWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;

/** Writes scores to PostgreSQL with idempotent statements. A real application would use a connection pool. */
public record ScoreTable(String url) implements CacheWriter<String, Long> {

    @Override
    public void writeAll(Map<String, Long> scores, Set<String> deleted) throws SQLException {
        try (Connection database = DriverManager.getConnection(url);
                PreparedStatement put = database.prepareStatement(
                        "INSERT INTO scores SELECT * FROM unnest(?, ?) ON CONFLICT (player) DO UPDATE SET score = excluded.score");
                PreparedStatement delete = database.prepareStatement("DELETE FROM scores WHERE player = ANY (?)")) {
            put.setArray(1, database.createArrayOf("text", scores.keySet().toArray()));
            put.setArray(2, database.createArrayOf("bigint", scores.values().toArray()));
            put.executeUpdate();
            delete.setArray(1, database.createArrayOf("text", deleted.toArray()));
            delete.executeUpdate();
        }
    }

    @Override
    public void write(String player, Long score) throws SQLException {
        writeAll(Map.of(player, score), Set.of());
    }

    @Override
    public void delete(String player) throws SQLException {
        writeAll(Map.of(), Set.of(player));
    }
}
