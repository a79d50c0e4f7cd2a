#!/usr/bin/env bash
# Lettuce 7.9.0.RELEASE (lettuce-core) with auto-reconnect enabled, which is the default.
# The server disconnects while a command is in flight. After a normal close, Lettuce reconnects and resends the command.
# After a TCP reset, the command fails, although Lettuce reconnects just as quickly:
#   closed: GET answered 'second'
#   reset: GET failed, recvAddress(..) failed: Connection reset by peer
# A server that exits with unread requests resets its connections, so one command per connection fails, however fast the
# cluster fails over.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>7.9.0.RELEASE</version></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>4.2.5.Final</version><classifier>linux-x86_64</classifier></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;

class Finding {
    public static void main(String[] arguments) throws Exception {
        for (boolean reset : new boolean[] {false, true}) {
            ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
            AtomicInteger gets = new AtomicInteger();
            Thread accepting = new Thread(() -> accept(server, reset, gets));
            accepting.setDaemon(true);
            accepting.start();
            RedisClient client = RedisClient.create(RedisURI.create("127.0.0.1", server.getLocalPort()));
            String what = reset ? "reset" : "closed";
            try {
                System.out.println(what + ": GET answered '" + client.connect().sync().get("key") + "'");
            } catch (Exception e) {
                Throwable cause = e.getCause() == null ? e : e.getCause();
                System.out.println(what + ": GET failed, " + cause.getMessage());
            }
            client.shutdown();
        }
    }

    private static void accept(ServerSocket server, boolean reset, AtomicInteger gets) {
        while (true) {
            try {
                Socket socket = server.accept();
                new Thread(() -> serve(socket, reset, gets)).start();
            } catch (java.io.IOException e) {
                return;
            }
        }
    }

    /** Speaks as much of the protocol as is asked here; ends the connection at the first GET. */
    private static void serve(Socket socket, boolean reset, AtomicInteger gets) {
        try (socket) {
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                int words = Integer.parseInt(line.substring(1));
                String command = "";
                for (int word = 0; word < words; word++) {
                    in.readLine();
                    String text = in.readLine();
                    command = word == 0 ? text : command;
                }
                String answer = "+OK\r\n";
                if (command.equals("HELLO")) {
                    answer = "%2\r\n+server\r\n+redis\r\n+version\r\n+7.0.0\r\n";
                } else if (command.equals("PING")) {
                    answer = "+PONG\r\n";
                } else if (command.equals("GET")) {
                    if (gets.incrementAndGet() == 1) {
                        if (reset) {
                            socket.setSoLinger(true, 0);
                        }
                        return;
                    }
                    answer = "$6\r\nsecond\r\n";
                }
                socket.getOutputStream().write(answer.getBytes());
            }
        } catch (java.io.IOException e) {
            // The client has gone.
        }
    }
}
JAVA
seen=$(java -cp "$folder/lib/*" "$folder/Finding.java")
echo "$seen"
grep -qx "closed: GET answered 'second'" <<<"$seen"
grep -q "^reset: GET failed, .*Connection reset" <<<"$seen"
