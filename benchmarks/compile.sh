#!/usr/bin/env bash
#
# compile.sh [MAVEN_COMMAND...]: checks that the Java harnesses outside the Maven build compile, against the libraries
# of the last "mvn package". The profile "benchmarks" compiles jmh and tpcc.

set -euo pipefail
maven=("${1:-mvn}" "${@:2}" -q -B -ntp)
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
lib=$here/../distribution/kv-cli/target/kv/lib
classes=$here/target/compiled
[ -d "$lib" ] || { echo "$lib is missing: run 'mvn package' first" >&2 && exit 1; }

# .ci/lint-benchmarks also reads the class paths that these commands write.
"${maven[@]}" -f "$here/stores/pom.xml" compile dependency:build-classpath -Dmdep.outputFile=target/classpath
"${maven[@]}" -f "$here/coordination/pom.xml" dependency:build-classpath
"${maven[@]}" -f "$here/ycsb/pom.xml" dependency:build-classpath

# All other sources at once. The libraries of coordination include jetcd, which the other etcd drivers need.
rm -rf "$classes"
find "$here" \( -path "$here/jmh" -o -path "$here/tpcc" -o -path "$here/stores" -o -name target \) -prune -o -name '*.java' -exec \
  "${JAVA_HOME:+$JAVA_HOME/bin/}javac" -J-XX:TieredStopAtLevel=1 -proc:none -encoding UTF-8 -d "$classes" \
  -cp "$lib/*:$here/stores/core/target/classes:$(< "$here/coordination/target/classpath"):$(< "$here/ycsb/target/classpath")" {} +
