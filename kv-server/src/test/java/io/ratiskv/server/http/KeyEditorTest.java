package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses the status page's key editor on a server, in a headless Chromium. Skipped without one. */
@Slow
class KeyEditorTest {
  /** Records questions and writes, and lets a test delay writes, lose responses and fail reads. */
  private static final String CONTROLS =
      """
      window.test = { questions: [], agrees: false, writes: 0 },
      window.confirm = question => (test.questions.push(question), test.agrees),
      window.fetch = (real => async (url, options) => {
        if (!options.method) return test.failsReads?.(url) ? Promise.reject(new Error('down')) : real(url, options);
        test.writes++;
        await test.gate;
        const answer = await real(url, options);
        return test.losesResponses ? Promise.reject(new Error('lost')) : answer;
      })(fetch)
      """;

  private static Browser browser;
  private static KvServer server;
  private static DataApi api;
  private static KvClient kv;
  private static int port;

  @BeforeAll
  static void start(@TempDir Path profile, @TempDir Path data) throws IOException {
    browser = new Browser(profile);
    List<Member.Endpoint> ports =
        FreePorts.next(3).stream().map(each -> new Member.Endpoint("127.0.0.1", each)).toList();
    Member self = new Member("n1", ports.get(0), ports.get(1));
    port = ports.get(2).port();
    server =
        KvServer.start(
            ServerConfig.builder("test", "n1", List.of(self), data).http(ports.get(2)).build(),
            (reason, message, cause) -> fail(message, cause));
    api = new DataApi(KvClient.builder().endpoints(self.client().toString()));
    server.serve(api);
    kv = KvClient.builder().endpoints(self.client().toString()).build();
  }

  @AfterAll
  static void stop() throws IOException {
    if (browser != null) {
      browser.close();
      kv.close();
      api.close();
      server.close();
    }
  }

  @BeforeEach
  void storeTwoKeys() {
    browser.resize(0, 0);
    kv.deleteRange(KeyRange.all());
    kv.put("a", "1");
    kv.put("b", "2");
  }

  @Test
  void leavingTypedTextAsksFirst() {
    load();
    open("b");
    open("a");
    assertThat(browser.evaluate("test.questions")).isEmpty();
    browser.type("value", " typed");

    browser.click(row("b"), 1);
    browser.awaitValue("test.questions", "Discard your unsaved changes to “a”?");
    press("new");
    press("close");
    assertThat(browser.evaluate("test.questions.length")).isEqualTo("3");
    assertThat(browser.evaluate("dispatchEvent(new Event('beforeunload', { cancelable: true }))"))
        .isEqualTo("false");
    assertThat(editor()).isEqualTo("a=1 typed");

    browser.evaluate("test.agrees = true");
    open("b");
    assertThat(editor()).isEqualTo("b=2");
  }

  @Test
  void aSlowSaveClosesOnlyItsOwnEditor() {
    startSlowSave();
    open("b");
    browser.type("value", " typed");
    browser.evaluate("test.release()");

    browser.awaitText("note", "a: stored");
    assertThat(editor()).isEqualTo("b=2 typed");
    assertThat(value("a")).isEqualTo("1 saved");
  }

  @Test
  void textThatIsTypedDuringASaveStaysAndCanBeSavedNext() {
    startSlowSave();
    browser.type("value", " twice");
    browser.evaluate("test.release()");
    browser.awaitText("note", "a: stored");
    assertThat(editor()).isEqualTo("a=1 saved twice");

    saveWith("save");
    assertThat(value("a")).isEqualTo("1 saved twice");
  }

  @Test
  void leavingAfterTypingTheOldValueBackDuringASaveAsksFirst() {
    startSlowSave();
    browser.evaluate("place('value').value = '1'");
    press("close");
    assertThat(browser.evaluate("test.questions")).contains("Discard your unsaved changes");

    browser.evaluate("test.release()");
    browser.awaitText("note", "a: stored");
    saveWith("save");
    assertThat(value("a")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void openingAKeyDuringItsSaveContinuesFromTheSavedValue(boolean wasClosed) {
    startSlowSave();
    if (wasClosed) {
      press("close");
    }
    open("a");
    browser.evaluate("test.release()");
    browser.awaitText("note", "a: stored");
    assertThat(editor()).isEqualTo("a=1 saved");

    browser.type("value", " twice");
    saveWith("save");
    assertThat(value("a")).isEqualTo("1 saved twice");
    assertThat(browser.evaluate("test.questions")).isEmpty();
  }

  @Test
  void theSecondClickOnSaveOpensNothingThatHasMovedUnderThePointer() {
    putAll("user%03d", 90);
    load();
    open("user010");
    browser.evaluate("test.failsReads = url => url.startsWith('kv/') && test.questions.push(url)");
    String width = browser.evaluate("place('found').offsetWidth");

    browser.click(
        "place('save')",
        2,
        () -> {
          browser.awaitText("note", "user010: stored");
          assertThat(browser.evaluate("place('found').offsetWidth")).isEqualTo(width);
          // On a narrow screen, the page moves when the form closes.
          browser.evaluate(row("user015") + ".style = 'position: fixed; inset: 0; height: 100%'");
        });

    assertThat(browser.evaluate("test.questions")).isEmpty();
    assertThat(browser.text("note")).contains("user010: stored");
    assertThat(editor()).isEqualTo("closed");
  }

  @Test
  void theQuestionBeforeADeletionNamesTheKey() {
    load();
    open("b");
    press("delete");
    assertThat(browser.evaluate("test.questions")).isEqualTo("Delete the key “b”?");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Promise.reject(new Error('down'))", "new Response('down', { status: 503 })"})
  void aSearchDuringAnOutageCompletesAfterIt(String failure) {
    load();
    browser.evaluate("setTimeout = (real => task => real(task, 100))(setTimeout)");
    browser.evaluate("test.fetch = fetch, fetch = async () => " + failure);
    browser.type("wanted", "b");
    browser.pressEnter();
    browser.awaitText("note", "down");

    browser.evaluate("fetch = test.fetch");
    awaitRows("b;");
    assertThat(browser.text("note")).isEmpty();
  }

  @Test
  void theFocusFollowsTheWorkOfAKeyboardUser() {
    load();
    browser.evaluate(row("a") + ".focus()");
    browser.pressEnter();
    browser.awaitValue("document.activeElement.id", "value");
    browser.evaluate("place('save').focus()");
    browser.pressEnter();
    browser.awaitValue("document.activeElement === " + row("a"), "true");

    press("new");
    browser.type("key", "c");
    browser.pressEnter();
    assertThat(browser.evaluate("document.activeElement.id")).isEqualTo("value");
    assertThat(browser.evaluate("test.writes")).isEqualTo("1");
    assertThat(editor()).isEqualTo("c=");
  }

  @Test
  void theListExplainsTheRecordsOfThePagesOwnWrites() {
    load();
    open("a");
    saveWith("save");
    load();
    browser.awaitValue("place('found').lastChild.textContent", "safe to retry");
  }

  @Test
  void aSaveThatFailsAfterItsEditorWasLeftOffersItsTextAgain() {
    startSlowSave();
    open("b");
    kv.put("a", "theirs");
    browser.evaluate("test.release()");

    browser.awaitText("failed", "Saving “a”");
    browser.click("place('failed').firstChild", 1);
    assertThat(editor()).isEqualTo("a=1 saved");
    assertThat(browser.text("problem")).startsWith("Not saved");
  }

  @Test
  void aDoubleClickOnSaveWritesOnceAndShowsThatItRuns() {
    load();
    open("a");
    holdWrites();
    browser.click("place('save')", 2);
    assertThat(browser.text("save")).startsWith("Saving");
    browser.evaluate("place('entry').requestSubmit(), test.release()");

    browser.awaitText("note", "a: stored");
    assertThat(browser.evaluate("test.writes")).isEqualTo("1");
  }

  @Test
  void creatingAnExistingKeyShowsItsValueAndCanReplaceIt() {
    load();
    press("new");
    browser.type("key", "b");
    browser.type("value", "mine");
    press("save");

    browser.awaitText("problem", "Not saved: this key already exists.");
    assertThat(browser.evaluate("place('theirs').value")).isEqualTo("2");
    assertThat(value("b")).isEqualTo("2");
    saveWith("insist");
    assertThat(value("b")).isEqualTo("mine");
  }

  @Test
  void savingAfterSomeoneElsesChangeKeepsTheTextUntilTheUserDecides() {
    load();
    open("a");
    browser.type("value", " mine");
    kv.put("a", "theirs");
    press("save");
    browser.awaitText("problem", "someone else has changed this key");
    assertThat(editor()).isEqualTo("a=1 mine");

    // Replacing applies only to the value that the user has seen.
    kv.put("a", "newer");
    press("insist");
    browser.awaitValue("place('theirs').value", "newer");
    browser.evaluate("test.agrees = true");
    press("reload");
    browser.awaitValue("place('value').value", "newer");

    kv.delete("a");
    press("save");
    browser.awaitText("problem", "someone else has deleted this key");
    saveWith("insist");
    assertThat(value("a")).isEqualTo("newer");
  }

  @Test
  void savingAgainAfterAnUnknownOutcomeBlamesNobodyElse() {
    load();
    open("a");
    browser.type("value", " mine");
    browser.evaluate("test.losesResponses = true");
    browser.evaluate("setTimeout = (real => task => real(task, 100))(setTimeout)");
    press("save");
    browser.awaitText("problem", "The outcome is unknown");
    browser.evaluate("place('value').value = '1'");
    press("close");
    assertThat(browser.evaluate("test.questions")).contains("Discard your unsaved changes");
    browser.type("value", " mine");

    browser.evaluate("test.losesResponses = false");
    press("save");
    browser.awaitText("note", "a: already has this value");
  }

  @Test
  void editingKeepsEveryKindOfLineEnd() {
    kv.put("a", "a\r\nb\r\n");
    kv.put("b", "a\r\nb\nc\r");
    load();
    for (String key : List.of("a", "b")) {
      open(key);
      browser.type("value", "x\n");
      saveWith("save");
    }
    assertThat(value("a")).isEqualTo("a\r\nb\r\nx\r\n");
    assertThat(value("b")).isEqualTo("a\r\nb\nc\rx\n");
  }

  @Test
  void theKeysThatABrowserCannotAddressNameTheirCommand() {
    kv.put("..", "up");
    load();
    browser.click(row(".."), 1);
    browser.awaitText("note", "kv get ..");

    press("new");
    browser.type("key", ".");
    press("save");
    browser.awaitText("problem", "kv put . VALUE");
    assertThat(browser.evaluate("test.writes")).isEqualTo("0");
  }

  @Test
  void aRefusedSaveIsVisibleOnAPhone() {
    putAll("key%03d", 50);
    browser.resize(390, 720);
    load();
    open("a");
    kv.put("a", "theirs");
    press("save");

    browser.awaitText("problem", "Not saved");
    assertThat(
            browser.evaluate(
                """
                ['problem', 'insist'].map(id => place(id).getBoundingClientRect()).every(box =>
                  box.height > 0 && box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth)
                """))
        .isEqualTo("true");
  }

  @Test
  void theListKeepsItsPlaceAfterWritesAndAfterAFailedRequest() {
    putAll("key%03d", 600);
    load();
    browser.evaluate("test.failsReads = url => url.startsWith('kv/')");
    press("more");
    browser.awaitText("note", "not responding");
    browser.evaluate("test.failsReads = null");
    awaitRowCount(200);
    for (int rows = 300; rows <= 500; rows += 100) {
      press("more");
      awaitRowCount(rows);
    }

    open("key447");
    String position = browser.evaluate("place('found').scrollTop");
    saveWith("save");
    assertThat(browser.evaluate("place('found').scrollTop")).isEqualTo(position).isNotEqualTo("0");
    assertThat(browser.evaluate(row("key447") + ".textContent"))
        .endsWith("version " + kv.get("key447").version());

    press("new");
    browser.type("key", "key447b");
    saveWith("save");
    open("key448");
    browser.evaluate("test.agrees = true");
    press("delete");
    browser.awaitText("note", "key448: deleted");
    awaitRows("key447,key447b,key449");
    press("more");
    awaitRowCount(600);
  }

  @Test
  void savingKeepsATtlAndNeverRewritesALeasedKey() {
    kv.put("token", "old", Expiry.after(Duration.ofHours(1)));
    load();
    open("token");
    assertThat(browser.text("about")).contains("expires in");
    browser.type("value", "er");
    saveWith("save");
    GetResult saved = kv.get("token");
    assertThat(saved.valueAsString()).isEqualTo("older");
    assertThat(saved.expiresAfter()).isPresent();

    try (Lease lease = kv.lease(Duration.ofMinutes(5))) {
      // The key gets a lease while the editor is open, which does not change its version.
      open("token");
      kv.expire("token", lease);
      press("save");
      browser.awaitText("problem", "nothing was changed: the key has a lease");
      assertThat(kv.get("token").version()).isEqualTo(saved.version());
      assertThat(kv.get("token").leased()).isTrue();

      browser.click(row("token"), 1);
      browser.awaitText("about", "has a lease");
      assertThat(browser.evaluate("place('save').hidden && place('value').readOnly"))
          .isEqualTo("true");
    }
  }

  @Test
  void keysOpenByFolderHoweverLargeTheFirstFolderIs() {
    putAll("orders/acme#%d", 350);
    for (String key : List.of("orders/zeta#1", "orders/zeta#2", "plain", "single/key")) {
      kv.put(key, "x");
    }
    load();

    awaitRows("a,b,orders/,plain,single/key;");
    browser.click(row("orders/"), 1);
    awaitRows("orders/acme#,orders/zeta#;");
    browser.click(row("orders/zeta#"), 1);
    awaitRows("orders/zeta#1,orders/zeta#2;");
    press("up");
    awaitRows("orders/acme#,orders/zeta#;");
  }

  private static void putAll(String format, int count) {
    IntStream.range(0, count)
        .mapToObj(i -> kv.async().put(format.formatted(i), "x"))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private static String value(String key) {
    return kv.get(key).valueAsString();
  }

  private static void load() {
    browser.open(port);
    browser.awaitText("seen", "n1");
    awaitRows("a,b");
    browser.evaluate(CONTROLS);
  }

  private static String row(String name) {
    return "[...place('found').children].find(row => row.firstChild.textContent === '%s')"
        .formatted(name);
  }

  private static void press(String id) {
    browser.click("place('" + id + "')", 1);
  }

  private static void open(String key) {
    browser.click(row(key), 1);
    browser.awaitValue("!place('entry').hidden && place('key').value === '" + key + "'", "true");
  }

  /** Returns the key and the text in the editor; "closed" if there is none. */
  private static String editor() {
    return browser.evaluate(
        "place('entry').hidden ? 'closed' : place('key').value + '=' + place('value').value");
  }

  private static void saveWith(String button) {
    press(button);
    browser.awaitValue("place('entry').hidden && place('note').textContent", ": stored");
  }

  private static void holdWrites() {
    browser.evaluate("test.gate = new Promise(release => test.release = release)");
  }

  /** Saves the key "a", and holds back the request until {@code test.release()}. */
  private static void startSlowSave() {
    load();
    open("a");
    browser.type("value", " saved");
    holdWrites();
    press("save");
  }

  private static void awaitRows(String names) {
    browser.awaitValue(
        "[...document.querySelectorAll('#found code')].map(c => c.textContent) + ';'", names);
  }

  private static void awaitRowCount(int rows) {
    browser.awaitValue("place('found').childElementCount === " + rows, "true");
  }
}
