#!/usr/bin/env bash
# Jedis 8.0.2 (jedis), cluster client with its default settings: a 2 s timeout and 5 attempts.
# A node stops responding, and the other nodes immediately report a new owner for its slots. Jedis waits 2 s for the
# reply, reconnects to the same node, waits 2 s for the handshake, and only then refreshes its slot map:
#   GET answered 'found' by the other node
#   the silent node heard GET, HELLO
#   it took 4 to 9 s
# The command therefore takes at least 4 s, however fast the cluster fails over.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>8.0.2</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

class Finding {
    private static final List<String> HEARD = new CopyOnWriteArrayList<>();
    private static volatile boolean isSilent;
    private static ServerSocket first;
    private static ServerSocket other;

    public static void main(String[] arguments) throws Exception {
        first = listen();
        other = listen();
        HostAndPort start = new HostAndPort("127.0.0.1", other.getLocalPort());
        try (RedisClusterClient client = RedisClusterClient.builder().nodes(Set.of(start)).build()) {
            client.get("key");
            isSilent = true;
            long begun = System.nanoTime();
            System.out.println("GET answered '" + client.get("key") + "' by the other node");
            long seconds = (System.nanoTime() - begun) / 1_000_000_000;
            System.out.println("the silent node heard " + String.join(", ", HEARD.subList(0, 2)));
            System.out.println(seconds >= 4 && seconds < 9 ? "it took 4 to 9 s" : "it took " + seconds + " s");
        }
        System.exit(0);
    }

    private static ServerSocket listen() throws IOException {
        ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread accepting = new Thread(() -> {
            while (true) {
                try {
                    Socket socket = server.accept();
                    new Thread(() -> serve(server, socket)).start();
                } catch (IOException e) {
                    return;
                }
            }
        });
        accepting.setDaemon(true);
        accepting.start();
        return server;
    }

    /** All slots are the first node's, and the other one's once that is silent. */
    private static String slots() {
        int port = (isSilent ? other : first).getLocalPort();
        return "*1\r\n*3\r\n:0\r\n:16383\r\n*3\r\n$9\r\n127.0.0.1\r\n:" + port + "\r\n$40\r\n" + "0".repeat(40) + "\r\n";
    }

    private static void serve(ServerSocket server, Socket socket) {
        try (socket) {
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String command = "";
                for (int word = Integer.parseInt(line.substring(1)); word > 0; word--) {
                    in.readLine();
                    command += in.readLine().toUpperCase() + " ";
                }
                if (server == first && isSilent) {
                    HEARD.add(command.split(" ")[0]);
                    continue;
                }
                String answer = command.startsWith("HELLO")
                        ? "*4\r\n$6\r\nserver\r\n$5\r\nredis\r\n$5\r\nproto\r\n:2\r\n"
                        : command.startsWith("CLUSTER SLOTS") ? slots()
                        : command.startsWith("GET") ? "$5\r\nfound\r\n"
                        : "+OK\r\n";
                socket.getOutputStream().write(answer.getBytes());
            }
        } catch (IOException e) {
            // The client has gone.
        }
    }
}
JAVA
seen=$(java -cp "$folder/lib/*" "$folder/Finding.java")
echo "$seen"
grep -qx "GET answered 'found' by the other node" <<<"$seen"
grep -qx "the silent node heard GET, HELLO" <<<"$seen"
grep -qx "it took 4 to 9 s" <<<"$seen"
