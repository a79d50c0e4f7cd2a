#!/usr/bin/env bash
# MapDB 3.1.0. On a writable store, BTreeMap.get searches the serialized nodes. It descends to the left neighbour of the
# correct child and then follows that node's link, so it searches almost two nodes on each level below the root. The
# results are correct. In a tree of three levels:
#   the first key searches 3 nodes
#   most keys search 5 nodes
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/Finding.java" <<'JAVA'
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import org.mapdb.DBMaker;
import org.mapdb.DataInput2;
import org.mapdb.Serializer;
import org.mapdb.serializer.SerializerInteger;

public class Finding {
    static int searches;

    public static void main(String[] arguments) {
        var counting = new SerializerInteger() {
            @Override
            public int valueArrayBinarySearch(Integer key, DataInput2 in, int keys, Comparator order) throws IOException {
                searches++;
                return super.valueArrayBinarySearch(key, in, keys, order);
            }
        };
        int[] nodes = new int[10_000];
        var sink = DBMaker.memoryDB().make().treeMap("map", counting, Serializer.INTEGER).createFromSink();
        for (int key = 0; key < nodes.length; key++) {
            sink.put(key, key);
        }
        var map = sink.create();
        for (int key = 0; key < nodes.length; key++) {
            searches = 0;
            if (map.get(key) != key) {
                throw new AssertionError(key);
            }
            nodes[key] = searches;
        }
        System.out.println("the first key searches " + nodes[0] + " nodes");
        Arrays.sort(nodes);
        System.out.println("most keys search " + nodes[nodes.length / 2] + " nodes");
    }
}
JAVA
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.mapdb</groupId><artifactId>mapdb</artifactId><version>3.1.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null
java -cp "$folder/lib/*" "$folder/Finding.java" >"$folder/seen"
cat "$folder/seen"
grep -qx 'the first key searches 3 nodes' "$folder/seen"
grep -qx 'most keys search 5 nodes' "$folder/seen"
