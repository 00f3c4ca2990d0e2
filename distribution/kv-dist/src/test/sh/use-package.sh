#!/usr/bin/env bash
#
# Installs a Debian package into an empty directory, uses it, and removes it. dpkg treats the directory
# as its root, and sets DPKG_ROOT so that the package's scripts know that no system runs there.
#
# Usage: use-package.sh DEB FOLDER CLIENT_PORT RAFT_PORT

set -euo pipefail
package=$1
root=$(cd -P "$2" && pwd)
endpoint=127.0.0.1:$3
servers=n1=$endpoint/127.0.0.1:$4
server=

fail() {
  echo "use-package.sh: $*" >&2
  exit 1
}

# Runs dpkg on the test's root, which has a separate package database. Dependencies are ignored,
# because the package uses this machine's Java.
to_root() {
  dpkg --root="$root" --force-not-root --force-script-chrootless --force-depends --force-bad-path \
    --log="$root/dpkg.log" "$@"
}

install_deb() {
  mkdir -p "$root/var/lib/dpkg"/{info,updates,triggers}
  touch "$root/var/lib/dpkg/status"
  to_root --install "$package"
  to_root --status ratis-kv | grep -qx 'Status: install ok installed' || fail "not installed"
  home=$root/usr/share/ratis-kv
  kv=$root/usr/bin/kv
  [ "$(stat -c %a "$root/etc/ratis-kv/logback.xml")" = 644 ] || fail "the mode of logback.xml"
  if command -v systemd-analyze > /dev/null; then
    verify_unit
  fi
  dpkg --field "$package" | grep -F '${' && fail "a placeholder in the package's description"
  grep -q 'Apache Ratis' "$root/usr/share/doc/ratis-kv/NOTICE" || fail "no NOTICE"
  grep -q logback "$root/usr/share/doc/ratis-kv/THIRD-PARTY-NOTICES.txt" || fail "no third-party notices"
  grep -q grpc-netty "$root"/usr/share/doc/ratis-kv/*.cdx.json || fail "no SBOM"
  check_links
  check_completion
}

# Checks each page's links to other files of the package.
check_links() {
  local page link dead=
  while IFS= read -r page; do
    for link in $(grep -oE '\]\([^)#: ]+[)#]' "$page" | tr -d '](#)'); do
      [ -e "$(dirname "$page")/$link" ] || dead+=" ${page##*/}:$link"
    done
  done < <(find "$root/usr/share/doc" -name '*.md')
  [ -z "$dead" ] || fail "dead links:$dead"
}

# Loads and calls the completion script as bash-completion does.
check_completion() {
  local completed
  completed=$(PATH=$root/usr/bin:$PATH bash -c '
    source "$1"
    COMP_WORDS=(kv incr) COMP_CWORD=1
    _complete_kv
    echo "${COMPREPLY[@]}"' bash "$root/usr/share/bash-completion/completions/kv")
  [ "$completed" = increment ] || fail "'kv incr' was completed to '$completed'"
}

# systemd-analyze needs ExecStart to exist, so verify a copy that points into the test's root and has
# no Documentation lines.
verify_unit() {
  local name unit
  for name in ratis-kv ratis-kv-backup; do
    unit=$root/$name.service
    sed "s,=/usr/bin/kv ,=$kv ," "$root/usr/lib/systemd/system/$name.service" | grep -v ^Documentation > "$unit"
    systemd-analyze verify --man=no "$unit" 2>&1 | grep -F ratis-kv && fail "systemd finds fault with $name.service"
    rm "$unit"
  done
}

# Upgrades from a package in which the edited files were conffiles with other defaults. A question makes dpkg fail.
upgrade_deb() {
  local old=$root/old
  mkdir -p -m 755 "$old/DEBIAN" "$old/etc/ratis-kv"
  dpkg --field "$package" | sed 's/^Version: .*/Version: 0.0.1/' > "$old/DEBIAN/control"
  printf '%s\n' /etc/ratis-kv/{kv.properties,server.env} > "$old/DEBIAN/conffiles"
  touch "$old"/etc/ratis-kv/{kv.properties,server.env}
  dpkg --build "$old"
  to_root --install "$old.deb"
  echo edited | tee "$root"/etc/ratis-kv/{kv.properties,server.env}
  # The host's dpkg.cfg may answer such questions, which would hide them.
  to_root --refuse-confold,confnew,confdef --install "$package" < /dev/null
  [ "$(cat "$root"/etc/ratis-kv/{kv.properties,server.env})" = $'edited\nedited' ] || fail "an upgrade changed the settings"
}

remove_deb() {
  to_root --remove ratis-kv
  [ ! -e "$kv" ] || fail "kv is still there"
  [ ! -e "$home" ] || fail "there are still: $(find "$home")"
  [ -e "$root/etc/ratis-kv/server.env" ] || fail "a removal took the configuration away"
  to_root --purge ratis-kv
  [ ! -e "$root/etc/ratis-kv" ] || fail "there are still: $(find "$root/etc/ratis-kv")"
  [ ! -e "$root/var/cache/ratis-kv" ] || fail "there are still: $(find "$root/var/cache/ratis-kv")"
}

stop_server() {
  [ -z "$server" ] || kill "$server" 2> /dev/null || true
}
trap stop_server EXIT

# time_of COMMAND...: prints the best of five runs in milliseconds, since the machine may be busy.
time_of() {
  local best=1000000 begun took
  for _ in 1 2 3 4 5; do
    begun=$(date +%s%N)
    "$@" > /dev/null
    took=$((($(date +%s%N) - begun) / 1000000))
    [ "$took" -ge "$best" ] || best=$took
  done
  echo "$best"
}

# A server must have one network thread for every two cores that its container allows.
check_processors() {
  command -v jcmd > /dev/null || return 0
  [ "$(jcmd "$server" VM.system_properties | grep -c 'eventLoopThreads=3$')" -eq 1 ] \
    || fail "not three threads for six processors: $(jcmd "$server" VM.system_properties | grep eventLoop)"
}

# Runs a server with the service's configuration, but with this test's ports and data directory, and on
# RocksDB, whose native library must load from the package.
use() {
  KV_JAVA_OPTS=-XX:ActiveProcessorCount=6 KV_SERVERS=$servers KV_DATA=$root/data KV_ENGINE=rocksdb "$kv" server --config "$root/etc/ratis-kv/kv.properties" > "$root/server.log" 2>&1 &
  server=$!
  "$kv" put greeting hello --endpoints "$endpoint" --timeout 60s
  "$kv" append greeting ", world" --endpoints "$endpoint" > /dev/null
  [ "$("$kv" get greeting --endpoints "$endpoint")" = "hello, world" ] || fail "another value"
  "$kv" status --endpoints "$endpoint"
  [ -n "$(find "$root/data" -path '*/db/CURRENT')" ] || fail "no database"
  grep -q 'max-data is now .* derived from the smallest disk' "$root/server.log" || fail "no derived max-data: $(cat "$root/server.log")"
  check_processors
  # A client must know the settings of all commands, although it has only part of the class path.
  KV_SERVER=x "$kv" get greeting > "$root/misspelt" 2>&1 && fail "a misspelt setting was taken"
  grep -q "did you mean 'servers'" "$root/misspelt" || fail "no suggestion: $(cat "$root/misspelt")"
  echo "kv get takes $(time_of "$kv" get greeting --endpoints "$endpoint") ms"
  kill "$server"
  local status=0
  wait "$server" || status=$?
  server=
  [ "$status" -eq 0 ] || [ "$status" -eq 143 ] || fail "the server ended with $status: $(cat "$root/server.log")"
}

install_deb
"$kv" --version
# The package's postinst does this on a running system.
"$kv" --create-class-archive
[ "$(find "$home/cache/" -name '*.jsa' -size +1M | wc -l)" -eq 2 ] || fail "not two archives of classes"
use
echo "kv --version takes $(time_of "$kv" --version) ms"
remove_deb
upgrade_deb
remove_deb
echo "all well"
