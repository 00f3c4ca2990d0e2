# shellcheck shell=bash
#
# Builds a checkout if its build is missing or older than the sources. The launcher "kv" sources this file, and provides
# the function die and these two directories.
: "${root:?}" "${lib:?}"

# The build empties lib and copies kv-cli's own jar last: with that jar the directory is complete, and
# the directory's modification time is the time of the build.
is_built() {
  local jar newer
  for jar in "$lib"/kv-cli-*.jar; do
    [ -e "$jar" ] || return 1
  done
  newer=$(find "$root/pom.xml" "$root/.mvn" "$root"/{,extensions/,distribution/}kv-*/{pom.xml,src/main} \
    -newer "$lib" -print -quit 2> /dev/null || true)
  [ -z "$newer" ]
}

build() {
  local log started status line maven=mvn
  # The wrapper downloads Maven, so an installed one is preferred.
  command -v mvn > /dev/null || maven=./mvnw
  echo "kv: building (first use or changed sources, about a minute) ..." >&2
  log=$(mktemp)
  started=$(mktemp)
  status=0
  # Maven keeps resources that the sources no longer have, and a stale service provider would stop every server.
  rm -rf "$root"/kv-*/target/classes/META-INF/services
  # Tests are left to 'mvn verify'. Each module is named as its build starts.
  (cd "$root" && "$maven" -B -ntp -Dmaven.test.skip=true -Denforcer.skip=true -Dmaven.source.skip=true \
    -Dflatten.skip=true package -pl :kv-cli -am) 2>&1 9>&- < /dev/null | tee "$log" \
    | while IFS= read -r line; do
      case $line in '[INFO] Building '*' ['*/*']') echo "kv:   ${line#* Building }" >&2 ;; esac
    done || status=$?
  if [ "$status" -ne 0 ]; then
    cat "$log" >&2
  else
    # Backdate the build to its start, so that a source edited meanwhile triggers another build.
    touch -r "$started" "$lib"
  fi
  rm -f "$log" "$started"
  [ "$status" -eq 0 ] || die "the build failed (mvn's output is above)"
}

# Only one process may build at a time. The second one waits, and then finds the build done.
build_locked() {
  local lock=$root/.kv-build.lock holder
  if command -v flock > /dev/null; then
    exec 9> "$lock"
    if ! flock -n 9; then
      echo "kv: waiting for another build ..." >&2
      flock 9
    fi
    is_built || build
    exec 9>&-
  else
    until mkdir "$lock.d" 2> /dev/null; do
      holder=$(cat "$lock.d/pid" 2> /dev/null || true)
      if [ -n "$holder" ] && ! kill -0 "$holder" 2> /dev/null; then
        rm -rf "$lock.d"
      else
        sleep 1
      fi
    done
    trap 'rm -rf "$root/.kv-build.lock.d"' EXIT
    echo $$ > "$lock.d/pid"
    is_built || build
    rm -rf "$lock.d"
    trap - EXIT
  fi
}

is_built || build_locked
