# shellcheck shell=bash
#
# Functions that read Maven's test reports below the current directory.

# Prints the reports' test cases, one per line: "ran|skipped|failed CLASS NAME MESSAGE". The failed setup of a
# class has no NAME.
test_cases() {
  find . -path '*/target/*-reports/TEST-*.xml' -exec awk -F'"' '
    function emit() { if (class != "") print state, class, name, message; class = "" }
    /<testcase / { emit(); name = $2; class = $4; state = "ran"; message = "" }
    /<skipped/ { state = "skipped"; message = $0 }
    state == "skipped" && /Assumption failed/ { message = $0 }
    /<(failure|error)[ >]/ { state = "failed" }
    END { emit() }' {} +
}

# Prints the 20 test classes that took the longest, and the chaos runs that were inconclusive at first.
print_overview() {
  echo 'The slowest test classes:'
  find . -path '*/target/*-reports/TEST-*.xml' -exec \
    sed -nE 's/^<testsuite .* name="([^"]+)" time="([0-9]+).*/\2 s \1/p' {} + | sort -nr | sed -n 1,20p
  find . -path '*/target/*-reports/*.chaos.*-output.txt' -exec sed -n 's/.*REPEATED: /Repeated once: /p' {} +
  echo
}

# Prints the end of each failed class's log, and then the failures, which a truncated output must not lose.
print_failures() {
  local class classes
  classes=$(test_cases | awk '$1 == "failed" { sub(/\$.*/, "", $2); print $2 }' | sort -u)
  for class in $classes; do
    find . -path "*/target/*-reports/${class}[-\$]*" -name '*-output.txt' -exec tail -v -n 100 {} +
  done
  for class in $classes; do
    find . -path "*/target/*-reports/${class}[.\$]*" -name '*.txt' ! -name '*-output.txt' -exec cat {} +
  done
}

# with_reports COMMAND...: runs tests, and prints their failures and the overview.
with_reports() {
  local status=0
  "$@" || status=$?
  ((status == 0)) || print_failures
  print_overview
  return "$status"
}

# classes_with PATTERN: prints the test classes whose source has such a line. The names include the package, because
# two tests may have the same simple name.
classes_with() {
  grep -rlE --include='*Test.java' --include='*IT.java' "$1" . | sed -E 's,.*/src/test/java/,,; s,\.java$,,; s,/,.,g'
}
