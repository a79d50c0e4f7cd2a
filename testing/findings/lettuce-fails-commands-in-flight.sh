#!/usr/bin/env bash
# Lettuce 7.9.0.RELEASE (lettuce-core), cluster client with its default options.
# A topology refresh finds that CLUSTER NODES no longer lists a node, as after scaling down, while a command to that
# node is in flight. Lettuce closes the connection immediately and fails the command, although the node would have
# replied:
#   GET under way: failed, Connection closed
# If the node is still listed, without slots, the connection stays open and the command succeeds:
#   GET under way: answered 'late'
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
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.async.RedisAdvancedClusterAsyncCommands;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Two servers that speak as much of the protocol as is asked here: a stays, b leaves. */
class Finding {
    static final ServerSocket[] NODES = new ServerSocket[2];
    static volatile boolean hasLeft;
    static volatile boolean isStillNamed;

    public static void main(String[] arguments) throws Exception {
        for (boolean named : new boolean[] {false, true}) {
            hasLeft = false;
            isStillNamed = named;
            for (int node = 0; node < 2; node++) {
                ServerSocket server = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
                NODES[node] = server;
                int number = node;
                daemon(() -> accept(server, number));
            }
            RedisClusterClient client =
                    RedisClusterClient.create(RedisURI.create("127.0.0.1", NODES[0].getLocalPort()));
            RedisAdvancedClusterAsyncCommands<String, String> redis = client.connect().async();
            redis.get("{foo}warm").get(5, TimeUnit.SECONDS);
            var late = redis.get("{foo}late");
            hasLeft = true;
            client.refreshPartitions();
            try {
                System.out.println("GET under way: answered '" + late.get(9, TimeUnit.SECONDS) + "'");
            } catch (ExecutionException e) {
                System.out.println("GET under way: failed, " + e.getCause().getMessage());
            }
            client.shutdown();
        }
    }

    static void daemon(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
    }

    static void accept(ServerSocket server, int node) {
        while (true) {
            try {
                Socket socket = server.accept();
                daemon(() -> serve(socket, node));
            } catch (IOException e) {
                return;
            }
        }
    }

    static void serve(Socket socket, int node) {
        try (socket) {
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = new String[Integer.parseInt(line.substring(1))];
                for (int word = 0; word < words.length; word++) {
                    in.readLine();
                    words[word] = in.readLine();
                }
                String answer = answer(words, node);
                if (words[words.length - 1].endsWith("late")) {
                    daemon(() -> later(socket, answer));
                } else {
                    write(socket, answer);
                }
            }
        } catch (IOException e) {
            // The client has gone.
        }
    }

    static void later(Socket socket, String answer) {
        try {
            TimeUnit.SECONDS.sleep(3);
            write(socket, answer);
        } catch (IOException | InterruptedException e) {
            // The client has gone.
        }
    }

    static void write(Socket socket, String answer) throws IOException {
        socket.getOutputStream().write(answer.getBytes());
    }

    static String answer(String[] words, int node) {
        return switch (words[0]) {
            case "HELLO" -> "%2\r\n+server\r\n+redis\r\n+version\r\n+7.0.0\r\n";
            case "CLUSTER" -> bulk(words[1].equals("MYID") ? id(node) : nodes(node));
            case "INFO" -> bulk("connected_clients:1\r\nmaster_repl_offset:0\r\n");
            case "GET" -> bulk(words[1].substring(words[1].indexOf('}') + 1));
            default -> "+OK\r\n";
        };
    }

    static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    static String id(int node) {
        return String.valueOf(node + 1).repeat(40);
    }

    static String nodes(int asked) {
        String page = "";
        for (int node = 0; node < 2; node++) {
            if (node == 1 && hasLeft && !isStillNamed) {
                continue;
            }
            int port = NODES[node].getLocalPort();
            String slots = hasLeft ? (node == 0 ? " 0-16383" : "") : (node == 0 ? " 0-8191" : " 8192-16383");
            page += id(node) + " 127.0.0.1:" + port + "@" + (port + 1) + (node == asked ? " myself,master" : " master")
                    + " - 0 0 1 connected" + slots + "\n";
        }
        return page;
    }
}
JAVA
seen=$(java -cp "$folder/lib/*" "$folder/Finding.java")
echo "$seen"
[ "$seen" = "GET under way: failed, Connection closed
GET under way: answered 'late'" ]
