#!/usr/bin/env bash
# Debezium 3.7.1.Final with pgoutput, and Debian's PostgreSQL (observed with 15), with the default replica identity.
# An UPDATE leaves three large (TOAST) columns unchanged. Debezium marks the text column with
# unavailable.value.placeholder. For real[] and boolean[] it only logs a warning and sends null, which a consumer cannot
# distinguish from an update to NULL:
#   body=__debezium_unavailable_value reals=null flags=null
# Needs root, Maven and a JDK.
set -euo pipefail

compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || { apt-get update -q; DEBIAN_FRONTEND=noninteractive apt-get install -y -q postgresql; } >/dev/null
programs=(/usr/lib/postgresql/*/bin)
folder=$(mktemp -d)
chown nobody "$folder"
cd "$folder"
postgres() { setpriv --reuid=nobody "${programs[0]}/$1" -D "$folder/data" "${@:2}" >/dev/null; }
trap 'postgres pg_ctl stop -m immediate || true; rm -rf "$folder"' EXIT
postgres initdb --no-sync --auth=trust --username=postgres --encoding=UTF8 --no-locale
postgres pg_ctl start -o "-c wal_level=logical -h 127.0.0.1 -k '' -p 7987"

cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-postgres</artifactId><version>3.7.1.Final</version></dependency>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-embedded</artifactId><version>3.7.1.Final</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib >/dev/null

cat >debezium.properties <<'SETTINGS'
name=finding
connector.class=io.debezium.connector.postgresql.PostgresConnector
offset.storage.file.filename=offsets
plugin.name=pgoutput
database.hostname=127.0.0.1
database.port=7987
database.user=postgres
database.dbname=postgres
topic.prefix=finding
SETTINGS
cat >Finding.java <<'JAVA'
import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.io.FileReader;
import java.sql.DriverManager;
import java.util.Properties;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.connect.data.Struct;

class Finding {
    public static void main(String[] arguments) throws Exception {
        var sql = DriverManager.getConnection("jdbc:postgresql://127.0.0.1:7987/postgres?user=postgres").createStatement();
        sql.execute("""
                CREATE TABLE items (id int PRIMARY KEY, stock int, body text, reals real[], flags boolean[]);
                ALTER TABLE items ALTER body SET STORAGE EXTERNAL, ALTER reals SET STORAGE EXTERNAL, ALTER flags SET STORAGE EXTERNAL;
                INSERT INTO items VALUES (1, 1, repeat('x', 3000), array_fill(1, '{3000}'), array_fill(true, '{3000}'))""");
        var settings = new Properties();
        settings.load(new FileReader("debezium.properties"));
        var events = new LinkedBlockingQueue<Struct>();
        new Thread(DebeziumEngine.create(Connect.class).using(settings).notifying(event -> events.add((Struct) event.value().value())).build()).start();
        events.take(); // The snapshot.
        sql.execute("UPDATE items SET stock = 2");
        Struct row = events.take().getStruct("after");
        System.out.println("body=" + row.get("body") + " reals=" + row.get("reals") + " flags=" + row.get("flags"));
        System.exit(0);
    }
}
JAVA
timeout 60 java -cp 'lib/*' Finding.java | tee seen
grep -qx 'body=__debezium_unavailable_value reals=null flags=null' seen || { echo "this has changed" >&2; exit 1; }
