package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ImportMessagesTest {
  private static String validate(String file) {
    byte[] bytes = file.replace('\'', '"').getBytes(ISO_8859_1);
    return Run.kv(Map.of(), bytes, "import", "--dry-run", "-").err();
  }

  private static String etcd(String secondEntry) {
    return validate("{'kvs':[{'key':'YQ==','value':'MQ=='},{" + secondEntry + "}]}");
  }

  @Test
  void errorsAndWarningsAboutAnEntryNameItsKey() {
    String key = "key \"b\"";
    for (String value : new String[] {"A".repeat(1_600_000), "A".repeat(3_000_000), "?"}) {
      assertThat(etcd("'key':'Yg==','value':'" + value + "'")).containsOnlyOnce(key);
    }
    assertThat(etcd("'key':'Yg==','lease':7")).contains("etcd lease", key);
    assertThat(validate("[{'key':'b','flags':0,'value':'?'}]")).contains(key);
    assertThat(validate("{'key':'b','value':'','expiresAfterMillis':0}")).contains(key);
    assertThat(validate("a,1\nb,2\nb,3\n")).contains("occurred before", key);
  }

  @Test
  void anErrorNeverNamesTheKeyOfThePreviousEntry() {
    assertThat(etcd("'key':'?'")).contains("not valid Base64").doesNotContain("(key");
  }

  @Test
  void aLongKeyIsShortenedAndABinaryKeyIsEncoded() {
    assertThat(validate("k".repeat(5000) + ",1")).contains("kkk\"...").hasSizeLessThan(500);
    assertThat(etcd("'key':'Gw==','value':'?'")).contains("key \"\\x1b\"");
  }

  @Test
  void aKeyIsShortenedByCharactersAndNeverInsideOne() {
    String line = "{'key':'%s','valueBase64':'?'}";
    assertThat(validate(line.formatted("\\u20ac".repeat(200)))).contains("€".repeat(200) + "\")");
    assertThat(validate(line.formatted("\\u20ac".repeat(201)))).contains("€€\"...");
    assertThat(etcd("'key':'" + "/".repeat(400) + "','value':'?'"))
        .contains('"' + "\\xff".repeat(200) + "\"...");
  }

  @Test
  void theErrorForABackupNamesTheCommandThatConvertsIt() {
    assertThat(validate("RATISKV\0\0\1")).contains("kv export --backup");
    assertThat(validate("RATISKV\0\377")).contains("kv export --backup");
  }
}
