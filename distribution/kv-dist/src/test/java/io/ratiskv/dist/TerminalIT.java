package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code kv shell} on a pseudoterminal. */
@Slow
class TerminalIT {
  @Test
  void aCommandThatIsTypedBeforeTheFirstPromptRuns(@TempDir Path directory) throws Exception {
    assumeThat(Programs.isOnPath("python3")).as("python3").isTrue();
    String script =
        """
        cp -r "$1/bin" .; ln -s "$1/lib" lib; touch cache
        export TERM=xterm-256color KV_JAVA_OPTS=-Duser.home=.
        python3 - << 'END'
        import os, pty, signal
        signal.alarm(60)
        pid, terminal = pty.fork()
        if pid == 0:
            os.execvp("sh", ["sh", "-c", "stty rows 24 cols 80; exec bin/kv shell"])
        os.write(terminal, b"certificate client early\\n")
        printed = b""
        while b"kv>" not in printed:
            printed += os.read(terminal, 4096)
        os.write(terminal, b"exit\\n")
        os.waitpid(pid, 0)
        END
        """;

    Bash.run(directory, script, Packages.TREE);

    assertThat(directory.resolve("certificates/client-early.crt")).exists();
  }
}
