#!/usr/bin/env bash
# Spring Data Redis 4.1.3 and 3.3.13 (spring-data-redis), with the default cache manager (RedisCacheManager.create), as
# in Spring Boot.
# Eight threads call a @Cacheable(sync = true) method with the same uncached key. One thread should load the value while
# the others wait. Since 3.4, every thread loads it:
#   4.1.3: 8 loads of one key by 8 callers
#   3.3.13: 1 loads of one key by 8 callers
# This script replaces the Redis connection with an in-memory fake.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/Finding.java" <<'JAVA'
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;

public class Finding {
    private static final Map<String, byte[]> HELD = new ConcurrentHashMap<>();

    @Configuration
    @EnableCaching
    public static class Application {
        @Bean
        public CacheManager cacheManager() {
            return RedisCacheManager.create(redis(RedisConnectionFactory.class));
        }

        @Bean
        public Books books() {
            return new Books();
        }
    }

    public static class Books {
        public final AtomicInteger loads = new AtomicInteger();

        @Cacheable(cacheNames = "books", sync = true)
        public String find(String key) throws InterruptedException {
            loads.incrementAndGet();
            Thread.sleep(500);
            return "found " + key;
        }

        public int loads() {
            return loads.get();
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (var application = new AnnotationConfigApplicationContext(Application.class)) {
            Books books = application.getBean(Books.class);
            Thread[] callers = new Thread[8];
            CountDownLatch all = new CountDownLatch(callers.length);
            for (int i = 0; i < callers.length; i++) {
                callers[i] = new Thread(() -> {
                    all.countDown();
                    try {
                        all.await();
                        books.find("key");
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                });
                callers[i].start();
            }
            for (Thread caller : callers) {
                caller.join();
            }
            System.out.println(arguments[0] + ": " + books.loads() + " loads of one key by 8 callers");
        }
    }

    /** As much of Redis as this needs: GET and SET. */
    @SuppressWarnings("unchecked")
    private static <T> T redis(Class<T> type) {
        return (T) Proxy.newProxyInstance(Finding.class.getClassLoader(), new Class<?>[] {type}, (self, method, words) -> {
            if (method.getName().equals("get")) {
                return HELD.get(new String((byte[]) words[0]));
            }
            if (method.getName().equals("set")) {
                HELD.put(new String((byte[]) words[0]), (byte[]) words[1]);
                return true;
            }
            Class<?> answer = method.getReturnType();
            return answer == boolean.class ? (Object) false : answer.isInterface() ? redis(answer) : null;
        });
    }
}
JAVA
for version in 4.1.3 3.3.13; do
  cat >"$folder/pom.xml" <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework.data</groupId><artifactId>spring-data-redis</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
POM
  mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/$version" >/dev/null
  mkdir "$folder/classes-$version"
  javac -d "$folder/classes-$version" -cp "$folder/$version/*" "$folder/Finding.java"
  java -cp "$folder/classes-$version:$folder/$version/*" Finding "$version"
done >"$folder/seen"
cat "$folder/seen"
grep -qx "4.1.3: 8 loads of one key by 8 callers" "$folder/seen"
grep -qx "3.3.13: 1 loads of one key by 8 callers" "$folder/seen"
