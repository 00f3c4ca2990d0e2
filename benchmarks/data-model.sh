#!/usr/bin/env bash
#
# What scans, watches and expiring keys cost the writes that go on meanwhile. Starts three servers on
# this machine, loads a million keys, and takes some three minutes.
#
# DATA   where the servers have their folders; default: target in this folder

set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
data=${DATA:-$here/target/data-model}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
rm -rf "$data"
mkdir -p "$data"

"$here/../kv" --create-class-archive
"$here/../kv" dev --processes --data "$data" --port 7501 > "$data/dev.log" 2>&1 &
servers=$!
trap 'kill $servers; wait $servers || true; rm -rf "$data"' EXIT
export KV_ENDPOINTS=127.0.0.1:7501,127.0.0.1:7502,127.0.0.1:7503
"$here/../kv" status --wait 2m > /dev/null
"$java" -Xmx1g -cp "$here/../distribution/kv-cli/target/kv/lib/*" \
  "$here/DataModel.java" "$KV_ENDPOINTS"
