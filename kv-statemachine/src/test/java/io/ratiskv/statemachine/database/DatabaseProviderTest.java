package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class DatabaseProviderTest {
  @Test
  void aMissingModuleIsNamedInTheError() {
    assertThatThrownBy(DatabaseProvider::find)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("io.ratiskv:kv-rocksdb, which is not on the class path");
  }
}
