package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.server.config.Member;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembersTest {
  private static final Member N1 =
      new Member("n1", new Member.Endpoint("h1", 7001), new Member.Endpoint("h1", 7101));
  private static final Member N2 =
      new Member("n2", new Member.Endpoint("h2", 7001), new Member.Endpoint("h2", 7101));

  private static List<Member> parse(String text) {
    return Members.parse(text, "--servers");
  }

  @Test
  void parseReadsEachServer() {
    assertThat(parse("n1=h1:7001/h1:7101, n2=h2:7001/h2:7101")).containsExactly(N1, N2);
  }

  @Test
  void parseReadsWhatFormatWrites() {
    assertThat(parse(Members.format(List.of(N1, N2)))).containsExactly(N1, N2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "n1",
        "n1=h:65500",
        "n1=h:1/",
        "=h:1/h:2",
        "n1=h:1/h:x",
        "n1=h:1/h:70000",
        "n 1=h:1/h:2",
        "n1=h:1/h:2,"
      })
  void aParseErrorNamesTheInvalidServer(String text) {
    String[] parts = text.split(",", -1);
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(CommandException.class)
        .hasMessageStartingWith("--servers: ")
        .hasMessageContaining("'" + parts[parts.length - 1] + "'");
  }
}
