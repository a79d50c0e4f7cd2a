#!/usr/bin/env bash
# JSR-107 TCK 1.1.1 (javax.cache:cache-tests, classifier tests): CachingTest.dummyTest fails with every JCache provider,
# and also without one.
#   without a resource named ExcludeList:                                     1 failed
#   with one that has the line org.jsr107.tck.CachingTest#dummyTest:          0 failed
# The test fails on purpose, to check that the TCK's exclude list is loaded. Without that list, the failure looks like a
# bug in the provider.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>javax.cache</groupId><artifactId>cache-tests</artifactId><version>1.1.1</version></dependency>
    <dependency><groupId>javax.cache</groupId><artifactId>cache-tests</artifactId><version>1.1.1</version><classifier>tests</classifier></dependency>
    <dependency><groupId>javax.cache</groupId><artifactId>cache-api</artifactId><version>1.1.1</version></dependency>
    <dependency><groupId>junit</groupId><artifactId>junit</artifactId><version>4.13.2</version></dependency>
    <dependency><groupId>org.hamcrest</groupId><artifactId>hamcrest-all</artifactId><version>1.3</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import org.junit.runner.JUnitCore;
import org.junit.runner.Request;

class Finding {
    public static void main(String[] arguments) throws Exception {
        Class<?> test = Class.forName("org.jsr107.tck.CachingTest");
        System.out.println(new JUnitCore().run(Request.method(test, "dummyTest")).getFailureCount() + " failed");
    }
}
JAVA
mkdir "$folder/classes" "$folder/list"
javac -d "$folder/classes" -cp "$folder/lib/*" "$folder/Finding.java"
echo 'org.jsr107.tck.CachingTest#dummyTest' >"$folder/list/ExcludeList"

without=$(java -cp "$folder/classes:$folder/lib/*" Finding 2>/dev/null)
with=$(java -cp "$folder/classes:$folder/list:$folder/lib/*" Finding 2>/dev/null)
echo "without the list: $without"
echo "with the list: $with"
[ "$without" = "1 failed" ] && [ "$with" = "0 failed" ]
