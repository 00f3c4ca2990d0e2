package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.CallbackFailures;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Throws from every place where an embedded member calls application code. */
@Slow
class MemberCallbackFailuresTest extends CallbackFailures {
  private static final List<Named<Place<MemberCallbackFailuresTest>>> PLACES =
      List.of(named("a member's failure listener", MemberCallbackFailuresTest::memberListener));

  @TempDir Path directory;

  static Stream<Arguments> rows() {
    return withEachFailure(PLACES);
  }

  @ParameterizedTest(name = "{0} throws {1}")
  @MethodSource("rows")
  void theFailureIsLoggedAndTheMemberStaysOpen(
      Place<MemberCallbackFailuresTest> place, Supplier<Throwable> kind) throws Throwable {
    run(kind, () -> place.check(this));
  }

  private void memberListener() throws IOException {
    Path notADirectory = Files.createTempFile(directory, "member", "");
    try (KvMember member =
        KvMember.builder("n1", newMember(), notADirectory).onFailure(why -> fail()).start()) {
      await("the failure is logged", this::isLogged);
      assertThat(member.status()).isNotEqualTo("closed");
    }
  }

  private static String newMember() {
    return "n1=127.0.0.1:%d/127.0.0.1:%d".formatted(FreePorts.next(), FreePorts.next());
  }
}
