package io.murmur.examples.boot3;

import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;

/** A Spring Boot 3.5 application with one cached method. */
@EnableCaching
@SpringBootApplication
public class Greetings {

    private final AtomicInteger calls = new AtomicInteger();

    @Cacheable(cacheNames = "greetings", sync = true)
    public String greeting(String name) {
        return "Hello " + name + ", for the " + calls.incrementAndGet() + ". time";
    }
}
