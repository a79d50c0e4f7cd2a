#!/usr/bin/env bash
# Jackson 3.1.8 and Jackson 2.23.0 with its JavaTimeModule, both with default settings, as when two versions of an
# application share a cache. Jackson 3 writes a java.time.Month as a number from 1, and Jackson 2 reads a number as an
# index from 0, so the month changes without an error. Jackson 2 also takes the script of a Locale for its country:
#   MAY is written as 5 and read as JUNE
#   zh_TW_#Hant is written as "zh-Hant-TW" and read as zh_HANT_TW
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/Finding.java" <<'JAVA'
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.time.Month;
import java.util.List;
import java.util.Locale;

public class Finding {
    public static void main(String[] arguments) throws Exception {
        var jackson2 = new com.fasterxml.jackson.databind.ObjectMapper().registerModule(new JavaTimeModule());
        var jackson3 = new tools.jackson.databind.ObjectMapper();
        for (Object value : List.of(Month.MAY, Locale.forLanguageTag("zh-Hant-TW"))) {
            String json = jackson3.writeValueAsString(value);
            System.out.println(
                    value + " is written as " + json + " and read as " + jackson2.readValue(json, value.getClass()));
        }
    }
}
JAVA
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.fasterxml.jackson.datatype</groupId><artifactId>jackson-datatype-jsr310</artifactId><version>2.23.0</version></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>3.1.8</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null
java -cp "$folder/lib/*" "$folder/Finding.java" >"$folder/seen"
cat "$folder/seen"
grep -qx 'MAY is written as 5 and read as JUNE' "$folder/seen"
grep -qx 'zh_TW_#Hant is written as "zh-Hant-TW" and read as zh_HANT_TW' "$folder/seen"
