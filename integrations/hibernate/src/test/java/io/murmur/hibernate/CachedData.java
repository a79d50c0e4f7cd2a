package io.murmur.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.hibernate.TownApplication.Market;
import io.murmur.hibernate.TownApplication.Town;
import java.time.DayOfWeek;
import org.hibernate.KeyType;
import org.hibernate.Session;

/** The kinds of cached data, each with a write that changes the result of its read from "old" to "new". */
enum CachedData {
    ENTITY,
    ENUM_IN_ID,
    COLLECTION,
    INVERSE_COLLECTION,
    NATURAL_ID,
    QUERY,
    BULK_UPDATE,
    NATIVE_UPDATE;

    String read(Session session) {
        return switch (this) {
            case ENTITY, BULK_UPDATE, NATIVE_UPDATE -> town(session).name;
            case ENUM_IN_ID -> market(session).name;
            case COLLECTION -> town(session).streets.contains("new") ? "new" : "old";
            case INVERSE_COLLECTION -> town(session).markets.isEmpty() ? "old" : "new";
            case NATURAL_ID -> session.find(Town.class, "old", KeyType.NATURAL) == null ? "new" : "old";
            case QUERY ->
                session.createSelectionQuery("select name from Market where id.weekday = :day", String.class)
                        .setParameter("day", DayOfWeek.MONDAY)
                        .setCacheable(true)
                        .getSingleResult();
        };
    }

    void write(Session session) {
        switch (this) {
            case ENTITY -> town(session).name = "new";
            case ENUM_IN_ID, QUERY -> market(session).name = "new";
            case COLLECTION -> town(session).streets.add("new");
            case INVERSE_COLLECTION -> market(session).town = town(session);
            case NATURAL_ID -> town(session).code = "new";
            case BULK_UPDATE ->
                session.createMutationQuery("update Town set name = 'new'").executeUpdate();
            case NATIVE_UPDATE ->
                session.createNativeMutationQuery("update Town set name = 'new'")
                        .executeUpdate();
        }
        session.flush();
    }

    /** Asserts that an application reads the written value, and caches it again. An absent natural id is not cached. */
    void assertNewIn(TownApplication application) {
        assertThat(application.assertReads(this, "new"))
                .as("%s is cached", this)
                .isEqualTo(this != NATURAL_ID);
    }

    static Town town(Session session) {
        return session.find(Town.class, 0L);
    }

    private static Market market(Session session) {
        return session.find(Market.class, TownApplication.MARKET);
    }
}
