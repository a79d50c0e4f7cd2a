#!/usr/bin/env bash
# Spring 7.1.0 (spring-context-support) with Hazelcast 5.7.0 as its JCache provider.
# @Cacheable(sync = true) works with one member. After a second member joins, the method throws for every key that the
# other member owns, about half of them. Without "sync", all keys work. Spring invokes the method from a JCache entry
# processor, which runs on the key's owner, but the invocation cannot be serialized:
#   1 member: 100 of 100 keys, 100 with sync = true
#   2 members: 100 of 100 keys, 45 with sync = true, 55 ReflectiveCompactSerializationUnsupportedException
# The failing keys differ between runs. A single instance, as on a developer's machine, never shows the problem.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-context-support</artifactId><version>7.1.0</version></dependency>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>5.7.0</version></dependency>
    <dependency><groupId>javax.cache</groupId><artifactId>cache-api</artifactId><version>1.1.1</version></dependency>
  </dependencies>
</project>
POM
cat >"$folder/Finding.java" <<'JAVA'
import com.hazelcast.cache.impl.HazelcastServerCachingProvider;
import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.Map;
import java.util.TreeMap;
import javax.cache.configuration.MutableConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.jcache.JCacheCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

public class Finding {
    private static final int KEYS = 100;
    private static javax.cache.CacheManager caches;

    @Configuration
    @EnableCaching
    public static class Application {
        @Bean
        public CacheManager cacheManager() {
            return new JCacheCacheManager(caches);
        }

        @Bean
        public Books books() {
            return new Books();
        }
    }

    public static class Books {
        @Cacheable(cacheNames = "together", sync = true)
        public String together(int key) {
            return "found " + key;
        }

        @Cacheable(cacheNames = "each")
        public String each(int key) {
            return "found " + key;
        }
    }

    public static void main(String[] arguments) {
        HazelcastInstance member = Hazelcast.newHazelcastInstance(member());
        caches = new HazelcastServerCachingProvider(member).getCacheManager();
        caches.createCache("together", new MutableConfiguration<>());
        caches.createCache("each", new MutableConfiguration<>());
        try (var application = new AnnotationConfigApplicationContext(Application.class)) {
            Books books = application.getBean(Books.class);
            call(member.getCluster().getMembers().size(), books);
            caches.getCache("together").clear();
            HazelcastInstance second = Hazelcast.newHazelcastInstance(member());
            while (!holdsHalf(second)) {
                Thread.onSpinWait();
            }
            call(member.getCluster().getMembers().size(), books);
        } finally {
            Hazelcast.shutdownAll();
        }
    }

    /** Whether it has got its share of the partitions, and none is on its way. */
    private static boolean holdsHalf(HazelcastInstance member) {
        var partitions = member.getPartitionService().getPartitions();
        long own = partitions.stream()
                .filter(partition -> member.getCluster().getLocalMember().equals(partition.getOwner()))
                .count();
        return own >= partitions.size() / 2 && member.getPartitionService().isClusterSafe();
    }

    private static Config member() {
        Config config = new Config();
        config.setProperty("hazelcast.logging.type", "none").setProperty("hazelcast.phone.home.enabled", "false");
        config.getNetworkConfig().setPort(25701);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        config.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(false);
        config.getNetworkConfig().getJoin().getMulticastConfig().setEnabled(false);
        config.getNetworkConfig().getJoin().getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:25701");
        return config;
    }

    private static void call(int members, Books books) {
        int each = 0;
        int together = 0;
        Map<String, Integer> errors = new TreeMap<>();
        for (int key = 0; key < KEYS; key++) {
            each += books.each(key).equals("found " + key) ? 1 : 0;
            try {
                together += books.together(key).equals("found " + key) ? 1 : 0;
            } catch (RuntimeException e) {
                Throwable cause = e;
                while (cause.getCause() != null) {
                    cause = cause.getCause();
                }
                errors.merge(cause.getClass().getSimpleName(), 1, Integer::sum);
            }
        }
        StringBuilder line = new StringBuilder(members + (members == 1 ? " member: " : " members: "));
        line.append(each).append(" of " + KEYS + " keys, ").append(together).append(" with sync = true");
        errors.forEach((error, times) -> line.append(", ").append(times).append(' ').append(error));
        System.out.println(line);
    }
}
JAVA
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/libraries" >/dev/null
mkdir "$folder/classes"
javac -parameters -d "$folder/classes" -cp "$folder/libraries/*" "$folder/Finding.java"
java -cp "$folder/classes:$folder/libraries/*" Finding >"$folder/seen" 2>"$folder/errors" || { tail "$folder/errors" >&2; exit 1; }
cat "$folder/seen"
grep -qx "1 member: 100 of 100 keys, 100 with sync = true" "$folder/seen"
grep -qxE "2 members: 100 of 100 keys, [0-9]{1,2} with sync = true, [0-9]+ ReflectiveCompactSerializationUnsupportedException" "$folder/seen"
