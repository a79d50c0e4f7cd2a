#!/usr/bin/env bash
# Maven Wrapper 3.3.4. Without unzip, mvnw downloads Maven as a .tar.gz instead of the .zip that distributionUrl must
# name. It compares that file with distributionSha256Sum, which is the checksum of the .zip:
#   Error: Failed to validate Maven distribution SHA-256, your Maven distribution might be compromised.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
script=$(realpath "$0")
cd "$folder"

mvn -q -ntp org.apache.maven.plugins:maven-wrapper-plugin:3.3.4:wrapper -Dtype=only-script -Dmaven=3.10.3 \
  -DdistributionSha256Sum=2de8fb0ea3128cf57d070602a2aa05821647943e1e09bd36f29eb1f7b2bd935d >/dev/null
MAVEN_USER_HOME=$folder/with ./mvnw --version >/dev/null
mkdir bin
ln -s /usr/bin/* bin
rm bin/unzip
seen=$(MAVEN_USER_HOME=$folder/without PATH=$folder/bin ./mvnw --version 2>&1 | grep Error || true)
echo "$seen"
[ "$seen" = "$(sed -n 's/^#   //p' "$script")" ]
