package io.ratiskv.cli.diagnose;

import io.ratiskv.testing.Slow;

/** Repeats {@link DiagnosisTest} with the rocksdb engine. */
@Slow
class DiagnosisOnDiskTest extends DiagnosisTest {
  @Override
  String engine() {
    return "rocksdb";
  }
}
