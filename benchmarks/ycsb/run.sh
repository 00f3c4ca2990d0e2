#!/usr/bin/env bash
#
# run.sh [OPTION...]: runs YCSB's workloads on three servers of Ratis KV and three of etcd; see README.md.
# run.sh threads [OPTION...]: compares blocking with asynchronous calls, on Ratis KV alone.
#
# DIST    an unpacked archive whose servers and client are measured; default: this checkout
# ENGINE  the storage engine; default: memory
# PORT    the first client port; default: 7601

set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$here/../..
jdk=${JAVA_HOME:+$JAVA_HOME/bin/}
port=${PORT:-7601}

main=Ycsb
if [[ ${1:-} == threads ]]; then
  main=CallStyles
  shift
elif ! command -v etcd > /dev/null; then
  echo 'etcd is not on the PATH. benchmarks/README.md says how to get it' >&2
  exit 2
else
  etcd --version | sed -n 1p
fi

if [[ -n ${DIST:-} ]]; then
  kv=$DIST/bin/kv lib=$DIST/lib
else
  kv=$root/kv lib=$root/distribution/kv-cli/target/kv/lib
fi
"$kv" --create-class-archive
mvn -q -B -ntp -f "$here/pom.xml" dependency:build-classpath >&2
class_path="$here/target/classes:$(< "$here/target/classpath"):$lib/*"
"${jdk}javac" --release 25 -proc:none -d "$here/target/classes" -cp "$class_path" "$here"/src/main/java/io/ratiskv/ycsb/*.java

# Prints three consecutive loopback addresses, from a port on, each with an optional prefix.
addresses() {
  echo "${2:-}127.0.0.1:$1,${2:-}127.0.0.1:$(($1 + 1)),${2:-}127.0.0.1:$(($1 + 2))"
}

# The load must never reach another cluster.
for each in $(seq "$port" $((port + 8))); do
  if (: < "/dev/tcp/127.0.0.1/$each") 2> /dev/null; then
    echo "Port $each is in use. Choose other ports with PORT" >&2
    exit 2
  fi
done

data=$(mktemp -d "$here/target/data.XXXXXX")
servers=()
trap 'kill "${servers[@]}" || true; wait; rm -rf "$data"' EXIT

# Intercepting an fsync has a small cost of its own, so it happens only on request.
wrapper=(env)
if [[ " $*" == *" --fsync-delays"* ]]; then
  cc -O2 -pthread -o "$here/target/slowsync" "$root/benchmarks/network/slowsync.c"
  head -c 4 /dev/zero > "$data/delay"
  wrapper=("$here/target/slowsync" "$data/delay")
  set -- --slowsync-file "$data/delay" "$@"
fi

"${wrapper[@]}" "$kv" dev --processes --engine "${ENGINE:-memory}" --data "$data/kv" --port "$port" > "$here/target/kv.log" 2>&1 &
servers+=($!)
options=(--endpoints "$(addresses "$port")")
"$kv" status "${options[@]}" --wait 2m > /dev/null

if [[ $main == Ycsb ]]; then
  options+=(--etcd "$(addresses $((port + 3)) http://)")
  IFS=, read -ra clients <<< "${options[3]}"
  IFS=, read -ra peers <<< "$(addresses $((port + 6)) http://)"
  for i in 0 1 2; do
    "${wrapper[@]}" etcd --name "e$i" --data-dir "$data/e$i" --quota-backend-bytes $((8 << 30)) --logger zap --log-level error \
      --listen-client-urls "${clients[i]}" --advertise-client-urls "${clients[i]}" \
      --listen-peer-urls "${peers[i]}" --initial-advertise-peer-urls "${peers[i]}" \
      --initial-cluster "e0=${peers[0]},e1=${peers[1]},e2=${peers[2]}" > "$here/target/etcd$i.log" 2>&1 &
    servers+=($!)
  done
fi

"${jdk}java" -Xms1g -Xmx1g -Dlogback.configurationFile="$root/.mvn/logback-test.xml" -cp "$class_path" \
  "io.ratiskv.ycsb.$main" "${options[@]}" "$@"
