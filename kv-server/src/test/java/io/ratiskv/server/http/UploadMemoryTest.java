package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UploadMemoryTest {
  private final UploadMemory memory = new UploadMemory(Limits.MAX_VALUE_BYTES + 1, 64);
  private final List<String> resumed = new ArrayList<>();

  private UploadMemory.Reservation upload(String tenant, String name) {
    return memory.reserve(
        new Principal(Role.CLIENT, tenant), Limits.MAX_VALUE_BYTES, () -> resumed.add(name));
  }

  @Test
  void anUploadDoesNotWaitForTheUploadsOfAPrincipalThatHasTakenAllMemory() {
    List<UploadMemory.Reservation> slow =
        List.of(upload("slow", "a"), upload("slow", "b"), upload("slow", "c"), upload("slow", "d"));
    assertThat(slow)
        .map(UploadMemory.Reservation::isGranted)
        .containsExactly(true, true, false, false);

    UploadMemory.Reservation first = upload("other", "first");
    UploadMemory.Reservation second = upload("other", "second");
    assertThat(first.isGranted()).isTrue();
    assertThat(second.isGranted()).isFalse();

    first.release();
    assertThat(resumed).containsExactly("second");

    second.release();
    slow.get(0).release();
    assertThat(resumed).containsExactly("second", "c");
  }
}
