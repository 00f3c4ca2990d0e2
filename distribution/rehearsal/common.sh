# shellcheck shell=bash
#
# Sourced by each step, inside the container.

set -euo pipefail
if [[ ! -d /repository/distribution/rehearsal || ! -e /run/systemd/container ]]; then
  echo 'A step changes the whole system, so it must be started by distribution/rehearsal/run.' >&2
  exit 2
fi
exec > /out/step.log 2>&1
trap 'journalctl > /out/journal.log' EXIT
export HOME=/root DEBIAN_FRONTEND=noninteractive packages=/repository/distribution/kv-dist/target
echo "127.0.0.1 localhost $HOSTNAME" > /etc/hosts
: > /etc/resolv.conf
systemctl start dbus
cd /scratch

# block PAGE HEADING [N]: prints the first, or the Nth, fenced code block below a heading of the manual.
block() {
  awk -v heading="$2" -v wanted="${3:-1}" '
    /^```/ { fenced = !fenced; n += fenced; next }
    !fenced && sub(/^#+ /, "") { section = $0; n = 0 }
    fenced && section == heading && n == wanted { print; found = 1 }
    END { exit !found }' "/repository/docs/$1.md"
}

# follow PAGE HEADING [N]: runs that block. Each command must succeed.
follow() {
  local commands
  commands=$(block "$@") && bash -exo pipefail -c "$commands"
}

# eventually COMMAND...: repeats a command until it succeeds, for up to three minutes.
eventually() {
  local deadline=$((SECONDS + 180))
  until "$@"; do
    ((SECONDS < deadline)) || return 1
    sleep 1
  done
}

# prints PATTERN COMMAND...: the command must succeed, and its output must match.
prints() {
  local output
  output=$("${@:2}") && grep -E -- "$1" <<< "$output"
}

# fails PATTERN COMMAND...: the command must fail, and its output must match.
fails() {
  local output
  ! output=$("${@:2}" 2>&1) && grep -E -- "$1" <<< "$output"
}

# daemon NAME COMMAND...: runs a command as a service, whose output goes to the journal.
daemon() {
  systemd-run --quiet --collect --same-dir --setenv=PATH --setenv=HOME --property=TimeoutStopSec=2 --unit="$1" "${@:2}"
}

passed() {
  touch /out/passed
}

PS4='+ $SECONDS s: '
set -x
