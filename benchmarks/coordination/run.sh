#!/usr/bin/env bash
# Builds and runs the benchmark in at most 12 minutes. README.md has the options.
set -euo pipefail
SECONDS=0

if [ ! -x "${1:-}/bin/kv" ]; then
  echo "usage: $0 UNPACKED_RATIS_KV_ARCHIVE [option=value ...]" >&2
  exit 2
fi
if command -v etcd > /dev/null; then
  etcd --version | sed -n 1p
fi
"$1/bin/kv" --create-class-archive
here=$(cd "$(dirname "$0")" && pwd)
(cd "$here" && mvn -q -B dependency:build-classpath >&2 < /dev/null)
"${JAVA_HOME:+$JAVA_HOME/bin/}javac" -proc:none -d "$here/target/classes" -cp "$(cat "$here/target/classpath"):$1/lib/*" \
  "$here"/src/main/java/coordbench/*.java
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx128m -cp "$here/target/classes:$(cat "$here/target/classpath")" \
  coordbench.Main "work=$here/target" "budget=$((700 - SECONDS))" "kv=$1" "${@:2}"
