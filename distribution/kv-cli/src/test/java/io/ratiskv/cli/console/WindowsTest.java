package io.ratiskv.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On Windows, a key, value or path reaches the command as it was typed, or the command fails. */
class WindowsTest {
  private static final String SCRIPT = "C:\\My Tools\\bin\\kv.cmd";
  private static final String CMD = "C:\\WINDOWS\\system32\\cmd.exe";

  private static List<String> received(String caller, String line) {
    return WindowsArguments.ofBatchFile(
        Map.of("_kv_caller", caller, "_kv_script", SCRIPT, "_kv_line", line + " ."));
  }

  private static String fromPowerShell(String line) {
    return CMD + " /c \"\"" + SCRIPT + "\" " + line + "\"";
  }

  @Test
  void theWordsOfACommandLineArriveUnchanged() {
    assertThat(received(CMD, "")).isEmpty();
    assertThat(received(CMD, "put  ключ\t* ? \"\" 100% hi! C:\\a\\ \\\\host\\b a\u3000b"))
        .containsExactly(
            "put", "ключ", "*", "?", "", "100%", "hi!", "C:\\a\\", "\\\\host\\b", "a\u3000b");
    assertThat(received(CMD, "\"a &^ b\" \"C:\\a b\\\\\" --data=\"a b\""))
        .containsExactly("a &^ b", "C:\\a b\\", "--data=a b");
    assertThat(received(CMD, "\"{\"\"a\"\":\"\"\"\"}\" {\\\"a\\\":1} \"\\\"\""))
        .containsExactly("{\"a\":\"\"}", "{\"a\":1}", "\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"a\":1}", "\"say \"hi\" now\"", "\"C:\\a b\\\"", "5\"", "\"a\"b"})
  void quotesThatWindowsProgramsWouldDropAreRejected(String word) {
    assertThatThrownBy(() -> received(CMD, "put key " + word))
        .hasMessageContaining("the quotes in argument 3 are ambiguous");
  }

  @Test
  void anArgumentFromPowerShellThatCmdHasChangedIsRejected() {
    Map.of("a&b", "a", "a^b", "ab", "%OS%", "Windows_NT", "a >b", "a", "a\nb", "a", "|x", "")
        .forEach((typed, left) ->
            assertThatThrownBy(() -> received(fromPowerShell("put k " + typed), "put k " + left))
                .as(typed)
                .hasMessageContaining("cmd.exe has changed an argument"));
    assertThatThrownBy(() -> WindowsArguments.ofBatchFile(Map.of("_kv_line", "put k a")))
        .hasMessageContaining("cmd.exe has changed an argument");
  }

  @Test
  void anIntactLineAndDeliberateShellSyntaxAreAccepted() {
    assertThat(received(fromPowerShell("put k \"a & b\""), "put k \"a & b\"")).endsWith("a & b");
    assertThat(received(CMD + " /c \"\"" + SCRIPT + "\"\"", "")).isEmpty();
    assertThat(received(CMD + " /c \"" + SCRIPT + "\" get k > file", "get k ")).hasSize(2);
    assertThat(received(CMD + " /c kv get %OS%", "get Windows_NT")).hasSize(2);
    assertThat(received(CMD + " /c deploy.cmd", "get k")).hasSize(2);
  }

  @Test
  void separateVariablesCarryAnyWord() {
    List<String> words = List.of("", "/a", "\"", "a\nb", "ключ\\");
    Map<String, String> environment = new HashMap<>();
    WindowsArguments.put(words, environment);

    assertThat(WindowsArguments.ofVariables(environment, 5)).isEqualTo(words);
    assertThatThrownBy(() -> WindowsArguments.ofVariables(environment, 6))
        .hasMessage("argument 6 did not reach Java");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"C:\\kv\\a", "kv\\a", "\\\\host\\a", "\"\\\\host\\a\"", "\"C:\\$a\"", "kv\\\n"})
  void theShellRejectsACommandThatWouldLoseABackslashAndReadsOn(String path) throws IOException {
    WordReader reader = new WordReader(new StringReader("backup " + path + "\r\nstatus"), true);

    assertThatThrownBy(reader::next).hasMessageContaining("a backslash would be lost");
    assertThat(reader.next()).containsExactly("status");
  }

  @Test
  void theShellKeepsQuotedBackslashes() throws IOException {
    String line = "'\\\\host\\a' \"C:\\kv\\a\" \\\r\n {\"a\":\"\\\\\"} " + ShellWords.quote("it's");

    assertThat(new WordReader(new StringReader(line), true).next())
        .containsExactly("\\\\host\\a", "C:\\kv\\a", "{\"a\":\"\\\\\"}", "it's");
  }

  @ParameterizedTest
  @ValueSource(strings = {"C:\\kv\\store", "data\\n1", "\\\\host\\share", "store\\"})
  void aSettingsFileThatWouldLoseABackslashIsRejected(String path) {
    assertThatThrownBy(() -> Windows.checkSettings("id = n1\r\ndata = " + path))
        .hasMessageStartingWith("line 2 would lose a backslash");
  }

  @Test
  void aSettingsFileMayEscapeBackslashesAndContinueAList() {
    String text = "# C:\\kv\ndata = C\\:\\\\kv\nendpoints = a:1,\\\n  b:1\ntls-ca = C:/ca.crt";

    assertThatCode(() -> Windows.checkSettings(text)).doesNotThrowAnyException();
  }

  @Test
  void aPathOfGitBashIsRejected() {
    assertThatThrownBy(() -> Windows.checkPath("/c/data")).hasMessageContaining("has no drive");
    assertThatCode(() -> List.of("C:/data", "//host/a", "data", "-").forEach(Windows::checkPath))
        .doesNotThrowAnyException();
  }

  @Test
  void aSuggestedCommandHasTheQuotesOfCmd() {
    assertThat(Windows.quote("C:\\my data\\n1")).isEqualTo("\"C:\\my data\\n1\"");
    assertThat(Windows.quote("--id")).isEqualTo("--id");
    assertThat(Windows.quote("C:\\$a")).isEqualTo("'C:\\$a'");
  }
}
