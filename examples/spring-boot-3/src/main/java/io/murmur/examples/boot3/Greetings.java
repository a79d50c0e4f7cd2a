package io.murmur.examples.boot3;

import jakarta.servlet.http.HttpSession;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A Spring Boot 3.5 application with a cached method and HTTP sessions. */
@RestController
@EnableCaching
@SpringBootApplication
public class Greetings {

    private final AtomicInteger calls = new AtomicInteger();

    @Cacheable(cacheNames = "greetings", sync = true)
    public String greeting(String name) {
        return "Hello " + name + ", for the " + calls.incrementAndGet() + ". time";
    }

    @GetMapping("/visits")
    public int visits(HttpSession session) {
        int visits = session.getAttribute("visits") instanceof Integer before ? before + 1 : 1;
        session.setAttribute("visits", visits);
        return visits;
    }
}
