package io.ratiskv.manual;

import com.fasterxml.jackson.annotation.JsonInclude;

/** The records of the {@link Shop} after a field was added. */
final class NextDeploy {
  record Customer(
      String email, long credit, @JsonInclude(JsonInclude.Include.NON_NULL) String phone) {}

  private NextDeploy() {}
}
