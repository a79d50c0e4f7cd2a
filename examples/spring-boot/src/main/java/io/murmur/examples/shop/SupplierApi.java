package io.murmur.examples.shop;

import io.murmur.client.MurmurClient;
import io.murmur.client.RateLimiter;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Service;
import org.springframework.web.ErrorResponseException;

/** Simulates a supplier's price API, and limits the requests that all instances together send to it. */
@Service
public class SupplierApi {

    private final RateLimiter quota;

    public SupplierApi(MurmurClient murmur, @Value("${shop.supplier-period:1m}") Duration period) {
        this.quota = murmur.rateLimiter("supplier", 5, period);
    }

    /** Returns a product's current price in cents, or fails with status 429 if the quota is used up. */
    public int quote(long id) {
        RateLimiter.Attempt attempt = quota.attempt(1);
        if (!attempt.isAcquired()) {
            ErrorResponseException error = new ErrorResponseException(HttpStatus.TOO_MANY_REQUESTS);
            error.getHeaders()
                    .set("Retry-After", Long.toString(attempt.retryAfter().toSeconds() + 1));
            throw error;
        }
        return ThreadLocalRandom.current().nextInt(300, 600);
    }
}
