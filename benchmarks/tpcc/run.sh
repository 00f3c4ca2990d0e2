#!/usr/bin/env bash
#
# run.sh [OPTION...]: starts three servers on this machine, and runs the scaled-down TPC-C; see README.md.
#
# DIST    an unpacked archive whose servers and client are measured; default: this checkout
# ENGINE  the storage engine; default: memory
# PORT    the first client port; default: 7501
# BUILD   "no" uses the classes of the last run

set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$here/../..
port=${PORT:-7501}
endpoints=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))

[ "${BUILD:-}" = no ] || (cd "$root" && mvn -q -B -ntp -Dmaven.test.skip=true -Denforcer.skip=true \
  -Pbenchmarks package -pl :kv-benchmarks-tpcc -am)
if [ -n "${DIST:-}" ]; then
  kv=$DIST/bin/kv lib=$DIST/lib
else
  kv=$root/kv lib=$root/distribution/kv-cli/target/kv/lib
  "$kv" --create-class-archive
fi

data=$(mktemp -d "$here/target/data.XXXXXX")
"$kv" dev --processes --engine "${ENGINE:-memory}" --data "$data" --port "$port" > "$here/target/dev.log" 2>&1 &
servers=$!
trap 'kill $servers || true; wait $servers || true; rm -rf "$data"' EXIT
"$kv" status --endpoints "$endpoints" --wait 2m > /dev/null
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx1g -Dlogback.configurationFile="$root/.mvn/logback-test.xml" \
  -cp "$here/target/classes:$here/target/lib/*:$lib/*" io.ratiskv.tpcc.Tpcc --endpoints "$endpoints" "$@"
