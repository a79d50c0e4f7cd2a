#!/usr/bin/env bash
# OpenJDK 25.0.2 (conda-forge; needs micromamba). If two methods have long parameter lists that differ only in the
# position of two ints, a JVM with a valid AOT cache prints a warning to standard output, before the program's own
# output. -Xlog:aot=off does not suppress it, because the message has further tags:
#   -Xlog:aot=off: [warning][aot,codecache,stubs] Saved blob's name NAME is different from the expected name NAME
#   -Xlog:aot=off: result
#   -Xlog:aot*=off: result
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
micromamba create -q -y -p "$folder/env" -c conda-forge openjdk=25.0.2
bin=$folder/env/lib/jvm/bin
script=$(realpath "$0")
cd "$folder"

cat >Main.java <<'JAVA'
public class Main {
    static void one(Object a, Object b, Object c, Object d, Object e, Object f, int g, int h, Object i, Object j, Object k, Object l) {}

    static void two(Object a, Object b, Object c, Object d, Object e, Object f, Object g, int h, int i, Object j, Object k, Object l) {}

    public static void main(String[] arguments) {
        System.out.println("result");
    }
}
JAVA
"$bin/javac" Main.java
"$bin/jar" cf main.jar Main.class
"$bin/java" -XX:AOTCacheOutput=main.aot -cp main.jar Main >/dev/null 2>&1
seen=$(for option in -Xlog:aot=off '-Xlog:aot*=off'; do
  "$bin/java" -XX:AOTCache=main.aot "$option" -cp main.jar Main | sed -E "s/^\[[0-9.]+s\]//; s/'[LI]+'/NAME/g; s/^/$option: /"
done)
echo "$seen"
[ "$seen" = "$(sed -n 's/^#   //p' "$script")" ]
