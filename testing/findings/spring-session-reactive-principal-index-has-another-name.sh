#!/usr/bin/env bash
# Spring Session 4.2.0 (spring-session-core).
# The servlet and the reactive repository interface both have a constant PRINCIPAL_NAME_INDEX_NAME, and both look it up
# in findByPrincipalName. The values differ, and the default PrincipalNameIndexResolver produces only the servlet's, so
# a reactive repository that uses this resolver finds no session:
#   resolver indexes: [org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME]
#   reactive lookup uses: PRINCIPAL_NAME_INDEX_NAME
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/Finding.java" <<'JAVA'
import org.springframework.session.*;
import reactor.core.publisher.Mono;

public class Finding {
    public static void main(String[] arguments) {
        Session session = new MapSession();
        session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ada");
        System.out.println("resolver indexes: " + new PrincipalNameIndexResolver<>().resolveIndexesFor(session).keySet());
        ReactiveFindByIndexNameSessionRepository<Session> repository = (name, value) -> {
            System.out.println("reactive lookup uses: " + name);
            return Mono.empty();
        };
        repository.findByPrincipalName("ada");
    }
}
JAVA
cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework.session</groupId><artifactId>spring-session-core</artifactId><version>4.2.0</version></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-expression</artifactId><version>7.1.0</version></dependency>
    <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId><version>3.9.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null
java -cp "$folder/lib/*" "$folder/Finding.java" | tee "$folder/seen"
grep -qxF "resolver indexes: [org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME]" "$folder/seen"
grep -qxF "reactive lookup uses: PRINCIPAL_NAME_INDEX_NAME" "$folder/seen"
