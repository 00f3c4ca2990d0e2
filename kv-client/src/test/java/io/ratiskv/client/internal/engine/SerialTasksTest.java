package io.ratiskv.client.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class SerialTasksTest {
  private final Queue<Runnable> threads = new ArrayDeque<>();
  private final SerialTasks tasks = new SerialTasks(threads::add);
  private final List<String> ran = new ArrayList<>();
  private final long later = System.nanoTime() + Duration.ofHours(1).toNanos();

  @Test
  void aTaskWaitsForALongOneThatMakesProgress() {
    tasks.execute(() -> {
      tasks.execute(() -> ran.add("second"));
      tasks.progressed(later);
      tasks.rescue(later);
      ran.add("first");
    });
    threads.remove().run();

    assertThat(ran).containsExactly("first", "second");
    assertThat(threads).isEmpty();
  }

  @Test
  void aTaskThatThrowsDoesNotHoldUpTheNext() {
    tasks.execute(() -> {
      throw new IllegalStateException("a listener has failed");
    });
    tasks.execute(() -> ran.add("second"));
    assertThatIllegalStateException().isThrownBy(threads.remove()::run);

    threads.remove().run();
    assertThat(ran).containsExactly("second");
  }

  @Test
  void aTaskPassesABlockedOneWhoseThreadThenTakesNoFurtherTask() {
    tasks.execute(() -> {
      tasks.execute(() -> ran.add("second"));
      tasks.rescue(later);
    });
    threads.remove().run();
    assertThat(ran).isEmpty();

    threads.remove().run();
    assertThat(ran).containsExactly("second");
  }
}
