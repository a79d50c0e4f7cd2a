package io.murmur.testing.redis;

import java.util.Locale;
import redis.clients.jedis.Jedis;

/** The job queue libraries that have a driver in the directory {@code queues}. */
public enum JobLibrary {
    BULLMQ,
    BULL,
    BEE_QUEUE,
    CELERY,
    RQ,
    SIDEKIQ,
    LARAVEL,
    SYMFONY;

    String driverName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether the server keeps a job while it runs, so that the job survives its worker. */
    boolean reservesJobs() {
        return this != SIDEKIQ;
    }

    /** Returns the number of jobs that workers have reserved and not yet acknowledged. */
    long reservedJobs(Endpoint server) {
        try (Jedis jedis = new Jedis(server.host(), server.port(), 30_000)) {
            return switch (this) {
                case BULLMQ -> jedis.llen("bull:bullmq:active");
                case BULL -> jedis.llen("bull:bull:active");
                case BEE_QUEUE -> jedis.llen("bq:bee:active");
                case CELERY -> jedis.hlen("unacked");
                case RQ -> jedis.zcard("rq:wip:default");
                case SIDEKIQ -> 0;
                case LARAVEL -> jedis.zcard("queues:default:reserved");
                case SYMFONY -> jedis.xpending("messages", "symfony").getTotal();
            };
        }
    }
}
