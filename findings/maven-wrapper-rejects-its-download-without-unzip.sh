#!/usr/bin/env bash
# Maven Wrapper 3.3.4. Without unzip, mvnw downloads Maven as a .tar.gz instead of the .zip that distributionUrl must
# name. It compares that file with distributionSha256Sum, which is the checksum of the .zip:
#   Error: Failed to validate Maven distribution SHA-256, your Maven distribution might be compromised.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
script=$(realpath "$0")
cd "$folder"

mvn -q -ntp org.apache.maven.plugins:maven-wrapper-plugin:3.3.4:wrapper -Dtype=only-script -Dmaven=3.9.16 \
  -DdistributionSha256Sum=5af3b743dd8b876b5c45da33b676251e5f1687712644abb4ee519ca56e1d89ce >/dev/null
MAVEN_USER_HOME=$folder/with ./mvnw --version >/dev/null
mkdir bin
ln -s /usr/bin/* bin
rm bin/unzip
seen=$(MAVEN_USER_HOME=$folder/without PATH=$folder/bin ./mvnw --version 2>&1 | grep Error || true)
echo "$seen"
[ "$seen" = "$(sed -n 's/^#   //p' "$script")" ]
