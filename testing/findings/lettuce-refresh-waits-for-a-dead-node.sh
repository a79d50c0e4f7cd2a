#!/usr/bin/env bash
# Lettuce 7.9.0.RELEASE (lettuce-core), cluster client that refreshes its topology five times per second.
# A node dies during a refresh: it accepts the connection and closes it without replying. Lettuce queues the request for
# a reconnect, and starts no other refresh until the request times out (60 s by default, 8 s here), although the other
# node already has the new slot map:
#   one timeout for all commands: the map is new after more than 6 s
#   1 s for CLUSTER and INFO: the map is new within 6 s
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>7.9.0.RELEASE</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import io.lettuce.core.*;
import io.lettuce.core.cluster.*;
import io.lettuce.core.protocol.RedisCommand;
import java.io.*;
import java.net.*;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.*;

/** Two servers that speak as much of the protocol as is asked here; the second ends. */
class Finding {
    static final ExecutorService THREADS = Executors.newCachedThreadPool();
    final List<ServerSocket> nodes = List.of(listen(), listen());
    volatile boolean isEnding;

    Finding() throws IOException {}

    static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
    }

    public static void main(String[] arguments) throws Exception {
        java.util.logging.LogManager.getLogManager().reset();
        System.out.println("one timeout for all commands: " + new Finding().run(TimeoutOptions.enabled()));
        System.out.println("1 s for CLUSTER and INFO: " + new Finding().run(TimeoutOptions.builder().timeoutSource(new TimeoutOptions.TimeoutSource() {
            public long getTimeout(RedisCommand<?, ?, ?> command) {
                return command.getType().toString().matches("CLUSTER|INFO") ? 1000 : 8000;
            }
        }).build()));
        System.exit(0);
    }

    String run(TimeoutOptions timeouts) throws Exception {
        for (ServerSocket node : nodes) {
            THREADS.submit(() -> {
                while (true) {
                    Socket socket = node.accept();
                    THREADS.submit(() -> serve(node, socket));
                }
            });
        }
        RedisClusterClient client = RedisClusterClient.create("redis://127.0.0.1:" + nodes.get(0).getLocalPort() + "?timeout=8s");
        client.setOptions(ClusterClientOptions.builder().timeoutOptions(timeouts)
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh(Duration.ofMillis(200)).build()).build());
        client.connect();
        isEnding = true;
        long start = System.nanoTime();
        while (client.getPartitions().size() == 2 && System.nanoTime() - start < 30e9) {
            Thread.sleep(20);
        }
        long nanos = System.nanoTime() - start;
        return nanos > 30e9 ? "the map stays" : "the map is new " + (nanos > 6e9 ? "after more than" : "within") + " 6 s";
    }

    Void serve(ServerSocket node, Socket socket) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String command = "";
            for (int word = Integer.parseInt(line.substring(1)); word > 0; word--) {
                in.readLine();
                command += in.readLine() + " ";
            }
            if (isEnding && node == nodes.get(1) && command.startsWith("CLUSTER NODES")) {
                node.close();
                socket.shutdownOutput();
                return null;
            }
            String text = command.startsWith("CLUSTER NODES") ? map(node) : command.startsWith("INFO") ? "connected_clients:1\r\n" : "OK";
            String answer = command.startsWith("HELLO") ? "%1\r\n+version\r\n+7.0.0\r\n" : "$" + text.length() + "\r\n" + text + "\r\n";
            socket.getOutputStream().write(answer.getBytes());
        }
        return null;
    }

    String map(ServerSocket asked) {
        return nodes.get(1).isClosed() ? line(0, asked, "0-16383") : line(0, asked, "0-8191") + line(1, asked, "8192-16383");
    }

    String line(int node, ServerSocket asked, String slots) {
        return String.valueOf(node + 1).repeat(40) + " 127.0.0.1:" + nodes.get(node).getLocalPort() + "@1 "
                + (nodes.get(node) == asked ? "myself," : "") + "master - 0 0 1 connected " + slots + "\n";
    }
}
JAVA
seen=$(java -cp "$folder/lib/*" "$folder/Finding.java")
echo "$seen"
[ "$seen" = "one timeout for all commands: the map is new after more than 6 s
1 s for CLUSTER and INFO: the map is new within 6 s" ]
