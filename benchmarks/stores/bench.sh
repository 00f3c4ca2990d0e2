#!/usr/bin/env bash
# Runs the peers side by side; see README.md. Usage: bench.sh build | cells TARGET... | turns TARGET... | heavy TARGET... | report
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

OUT=${OUT:-$here/results/results.jsonl}
DATA=${DATA:-$here/data}
LOCK=${BENCH_LOCK:-${TMPDIR:-/tmp}/bench.lock}
ROUNDS=${ROUNDS:-3}
FIRST_ROUND=${FIRST_ROUND:-1}
CELLS=${CELLS:-put:1,put:16,put:64,put:256,put:1024,get:1,get:64,get:256,get:1024,mixed:64,mixed:256,append:64}
DRIVER_HEAP=${DRIVER_HEAP:-1g}
EXTRA=${EXTRA:-} # more options for the driver, e.g. "--value 4096 --dist zipfian"
JAVA=${JAVA_HOME:+$JAVA_HOME/bin/}java

classpath() {
  local extra=${OURS_CP:+:$OURS_CP}
  case $1 in
    etcd*) module=peers/etcd ;;
    zookeeper*) module=peers/zookeeper ;;
    jgroups*) module=peers/jgroups ;;
    ratis*) module=peers/ratis extra= ;; # Ratis would load the service providers in our jars.
    *) module=core ;;
  esac
  printf '%s' "$here/core/target/classes:$here/$module/target/classes:$here/$module/target/lib/*$extra"
}

# Servers that outlive a driver that was killed: ended by the pids that it wrote down.
sweep() {
  local pids=$DATA/pids pid
  [ -f "$pids" ] || return 0
  while read -r pid; do
    # a pid may have been given to another process since: only one that works in our data folder is ours
    if [[ $(readlink "/proc/$pid/cwd" 2>/dev/null || true) == "$DATA"/* ]]; then
      kill -9 "$pid" 2>/dev/null || true
    fi
  done <"$pids"
  rm -f "$pids"
}

drive() { # mode target round
  local mode=$1 target=$2 round=$3
  local -a ours=()
  if [ "$target" = ours ]; then
    [ -n "${OURS_SERVER:-}" ] && ours+=(--server-command "$OURS_SERVER")
    [ -n "${OURS_CLIENT:-}" ] && ours+=(--client-class "$OURS_CLIENT")
    [ -n "${OURS_CLUSTER:-}" ] && ours+=(--cluster-class "$OURS_CLUSTER")
    [ -n "${OURS_SETTINGS:-}" ] && ours+=(--settings "$OURS_SETTINGS")
  fi
  # the lock is taken for one round of one target, so that whoever else measures here gets turns;
  # -o keeps the servers from inheriting it
  # shellcheck disable=SC2086
  flock -o "$LOCK" timeout -k 20 "${LIMIT:-1200}" "$JAVA" "-Xmx$DRIVER_HEAP" \
    -Dorg.slf4j.simpleLogger.defaultLogLevel=error ${DRIVER_JAVA_OPTIONS:-} \
    --add-opens=java.base/java.lang=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED \
    --add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-opens=java.base/java.nio=ALL-UNNAMED \
    --add-opens=java.base/java.util.concurrent=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED \
    -cp "$(classpath "$target")" kvbench.Main "$mode" --target "$target" --round "$round" \
    --out "$OUT" --data "$DATA" --cells "$CELLS" "${ours[@]}" $EXTRA ||
    echo "$target, round $round: ended with $?" >&2
  sweep
}

mode=${1:?build, cells, turns, heavy or report}
shift
mkdir -p "$DATA" "$(dirname "$OUT")"
trap sweep EXIT
case $mode in
  build) (cd "$here" && mvn -B -q package -DskipTests) ;;
  cells)
    for ((round = FIRST_ROUND; round < FIRST_ROUND + ROUNDS; round++)); do
      for target in "$@"; do
        drive cells "$target" "$round"
      done
    done
    ;;
  turns)
    turns=$DATA/turns driver=0
    : >"$turns"
    for target in "$@"; do
      mkdir -p "$DATA/$target"
      EXTRA="--turns $ROUNDS --turn-file $turns --drivers $# --driver $driver --base-port $((23790 + 200 * driver)) $EXTRA" \
        LOCK=$DATA/$target/lock DATA=$DATA/$target drive cells "$target" "$FIRST_ROUND" &
      driver=$((driver + 1))
    done
    wait
    ;;
  heavy)
    for target in "$@"; do
      drive heavy "$target" "$FIRST_ROUND"
    done
    ;;
  report)
    "$JAVA" -cp "$here/core/target/classes:$here/core/target/lib/*" kvbench.Main report --in "$OUT" ${BASE:+--base "$BASE"} |
      tee "${OUT%.jsonl}.md"
    ;;
  *) echo "unknown: $mode" >&2; exit 2 ;;
esac
