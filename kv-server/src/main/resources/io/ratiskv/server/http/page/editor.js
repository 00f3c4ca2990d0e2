// --- Key editor ---------------------------------------------------------------------------------
// Each opened key has its own editor object, which outlives the form while its write runs or has failed:
//   stored:   what read() returned, or NEW_KEY
//   name:     the text in the key field, which began as firstName
//   text:     the text in the value field
//   running:  the method of the write in progress, which has the key "target" and the text "sent"
//   stays:    whether the user has asked for that key meanwhile, so that a success does not close the form
//   inDoubt:  whether a failed write may have replaced the stored value
//   problem:  why the last write has failed
//   conflict: the method of that write, and what the key held instead

const ATTEMPTS = 4, CR_SYMBOL = "⇤";
const NEW_KEY = { key: null, version: null, bytes: new Uint8Array(), text: "", lineEnds: "lf", mayWrite: true };
// The editors that the user has left before their write has succeeded, each with the button that returns to it.
const left = new Map();
let shown = null, openings = 0;

// A text field turns every line end into LF, so it shows a value in one of these forms.
const LINE_ENDS = {
  lf: { show: text => text, store: text => text, remark: "" },
  crlf: { show: text => text.replaceAll("\r\n", "\n"), store: text => text.replaceAll("\n", "\r\n"), remark: ", CRLF line ends" },
  mixed: { show: text => text.replaceAll("\r", CR_SYMBOL), store: text => text.replaceAll(CR_SYMBOL, "\r"),
    remark: `, ${CR_SYMBOL} stands for a carriage return` },
};

// Returns the text for the value field and its form. The text is null if no form preserves the bytes.
function present(bytes) {
  const text = textOf(bytes);
  const keeps = ({ show, store }) => !show(text).includes("\r") && store(show(text)) === text;
  const lineEnds = text === null ? undefined : Object.keys(LINE_ENDS).find(name => keeps(LINE_ENDS[name]));
  return lineEnds ? { text: LINE_ENDS[lineEnds].show(text), lineEnds } : { text: null, lineEnds: "lf" };
}

// A compressing proxy makes the ETag weak, so only its digits count.
const versionOf = answer => answer.headers.get("ETag")?.replace(/\D/g, "") ?? null;
const fieldText = stored => stored.text ?? dump(stored.bytes);
const mayEdit = stored => stored.mayWrite && stored.text !== null && stored.expiry !== "lease";
// Compares the fields with what the key will hold if the user does nothing more.
const hasChanges = editor => editor.running ? editor.running === "PUT" && editor.text !== editor.sent
  : editor.inDoubt || editor.text !== fieldText(editor.stored) || editor.name !== editor.firstName;
const lifetime = expiry => expiry === "lease" ? ", has a lease and may be a lock: it cannot be edited, and deleting it breaks that lock"
  : expiry > 0 ? ", expires in " + duration(1000 * expiry) : "";

// Returns why the page cannot use a key; otherwise "". A browser resolves . and .. in a URL, even if they are encoded.
function obstacle(key) {
  const name = label(key);
  return name !== "." && name !== ".." ? ""
    : `A browser cannot address the key “${name}”. Use “kv get ${name}”, “kv put ${name} VALUE” or “kv delete ${name}”.`;
}

// Returns a key's value and what is known about it. Its version is null if there is no such key.
async function read(key) {
  const answer = await request(address(key), DATA_TIMEOUT);
  if (answer.status === 404) return { ...NEW_KEY, key };
  if (!answer.ok) throw new Error(await answer.text());
  const bytes = new Uint8Array(await answer.arrayBuffer());
  return { key, bytes, ...present(bytes), version: versionOf(answer), expiry: answer.headers.get("Kv-Expiry"),
    mayWrite: (answer.headers.get("Allow") || "").includes("PUT") };
}

// Copies the fields into the shown editor.
function collect() {
  if (!shown) return;
  shown.text = place("value").value;
  if (!shown.stored.key) shown.name = place("key").value;
}

// Returns whether the shown editor may go. It asks first if typing would be lost.
function leave() {
  collect();
  if (!shown) return true;
  const name = shown.name ? `“${shown.name}”` : "the new key";
  if (hasChanges(shown) && !confirm(`Discard your unsaved changes to ${name}?`)) return false;
  if (shown.running) left.set(Object.assign(shown, { text: shown.sent }), null);
  closeEditor();
  return true;
}

// Returns the focus to the key's place in the list, unless the user has moved it elsewhere.
function closeEditor() {
  const key = shown.stored.key ?? shown.target, rows = [...place("found").children];
  const row = key && (rows.find(each => compare(each.key, key) >= 0) ?? rows.at(-1));
  if (document.activeElement.matches("body, #entry *")) (row ?? place("new")).focus({ preventScroll: true });
  shown = null;
  place("entry").hidden = true;
}

// On a touch screen, the focus would bring up the keyboard.
function focusValue() {
  if (!matchMedia("(pointer: coarse)").matches) place("value").focus({ preventScroll: true });
}

function showEditor(editor) {
  left.get(editor)?.remove();
  left.delete(editor);
  shown = editor;
  place("key").value = editor.name;
  place("value").value = editor.text;
  place("entry").hidden = false;
  note("");
  showState();
  focusValue();
  if (!editor.problem) place("entry").scrollIntoView({ block: "nearest" });
}

function edit(stored) {
  const name = stored.key ? label(stored.key) : place("wanted").value;
  showEditor({ stored, name, firstName: name, text: fieldText(stored) });
}

// Updates everything in the form except what the user types.
function showState() {
  const { stored, running, problem, conflict } = shown, theirs = conflict?.stored;
  place("key").readOnly = !!(stored.key || running);
  place("value").readOnly = !mayEdit(stored) || running === "DELETE";
  place("save").hidden = !mayEdit(stored);
  place("delete").hidden = !stored.mayWrite || !stored.key;
  place("save").disabled = place("delete").disabled = !!running;
  say("save", running === "PUT" ? "Saving …" : "Save");
  say("delete", running === "DELETE" ? "Deleting …" : "Delete");
  place("download").hidden = !stored.key;
  if (stored.key) place("download").href = address(stored.key);
  say("about", !stored.key ? "New key" : "version " + stored.version + ", " + size(stored.bytes.length)
    + (stored.text === null ? ", not a text" : LINE_ENDS[stored.lineEnds].remark) + lifetime(stored.expiry));
  place("trouble").hidden = !problem;
  say("problem", problem ?? "");
  place("theirs").hidden = place("reload").hidden = !theirs?.version;
  place("insist").hidden = !theirs || theirs.expiry === "lease";
  if (theirs) {
    place("theirs").value = fieldText(theirs);
    say("insist", conflict.method === "DELETE" ? "Delete anyway" : theirs.version ? "Replace it with my text" : "Create it again");
  }
  if (problem) place("trouble").scrollIntoView({ block: "nearest" });
}

async function open(key) {
  const number = ++openings;
  if (obstacle(key)) return note(obstacle(key), true);
  // A read could miss a write in progress, so the editor of that write continues.
  const writer = [shown, ...left.keys()].find(editor => editor?.running && compare(editor.target, key) === 0);
  if (writer) {
    if (writer !== shown && leave()) showEditor(writer);
    writer.stays = writer === shown;
    return focusValue();
  }
  const stored = await read(key).catch(e => note(`${label(key)} could not be read: ${e.message}`, true));
  if (!stored || number !== openings) return;
  relist(key, stored.version);
  // The question comes only now, because the user may have typed while the value was loading.
  if (!stored.version) note(label(key) + " no longer exists.", true); else if (leave()) edit(stored);
}

// Returns the final response, whose status is 0 if there is none. Retries are safe: with the same Idempotency-Key,
// the write is applied at most once.
async function write(target, options, onRetry) {
  const headers = { ...options.headers, "Idempotency-Key": hex(crypto.getRandomValues(new Uint8Array(16))).join("") };
  let said = "", isUnknown = false;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) {
      onRetry(said + " Trying again …");
      await pause(1000);
    }
    try {
      const answer = await request(target, DATA_TIMEOUT, { ...options, headers }), { ok, status } = answer;
      said = await answer.text();
      if (!isTemporary(status)) return { ok, status, said, version: versionOf(answer) };
      isUnknown ||= status !== 429 && status !== 503;
    } catch (e) {
      said = "No response: " + e.message + ".";
      isUnknown = true;
    }
  }
  return { status: 0, isUnknown, said: isUnknown ? "The outcome is unknown: the write may have taken effect. It is safe to try again." : said };
}

function report(editor, problem, conflict) {
  Object.assign(editor, { problem, conflict });
  if (editor === shown) showState();
}

// Writes a key on condition that it is still as in "expected". Returns the words for a success and the key's new version,
// or the problem and the conflict.
async function writeIfUnchanged(editor, method, key, expected, body) {
  const headers = expected.version ? { "If-Match": `"${expected.version}"` } : { "If-None-Match": "*" };
  // A key can get a TTL or a lease without a new version, so the server decides.
  const target = address(key) + (method === "PUT" && expected.version ? "?ttl=keep" : "");
  const { ok, status, said, version, isUnknown } = await write(target, { method, headers, body }, words => report(editor, words));
  editor.inDoubt ||= isUnknown;
  if (ok) return { done: said, version };
  if (status === 404 && method === "DELETE") return { done: "already deleted", version: null };
  if (status !== 412) return { problem: said };
  const failure = method === "PUT" ? "Not saved: " : "Not deleted: ";
  const cause = failure + (expected.version ? "someone else has changed this key since you opened it." : "this key already exists.");
  const stored = await read(key).catch(() => null);
  if (!stored) return { problem: cause + " Try again to see its value." };
  // An earlier attempt with an unknown outcome may have stored it.
  if (body && stored.version && compare(body, stored.bytes) === 0) return { done: "already has this value", version: stored.version };
  const problem = !stored.version ? failure + "someone else has deleted this key."
    : cause + (stored.expiry === "lease" ? " It has a lease, and may be a lock." : "") + " Its stored value is:";
  return { problem, conflict: { method, stored } };
}

async function change(method, expected) {
  const editor = shown;
  if (editor.running) return;
  collect();
  const key = editor.stored.key ?? new TextEncoder().encode(editor.name), text = editor.text;
  if (obstacle(key)) return report(editor, obstacle(key));
  const bytes = method === "PUT" ? new TextEncoder().encode(LINE_ENDS[editor.stored.lineEnds].store(text)) : undefined;
  Object.assign(editor, { running: method, target: key, sent: text, stays: false });
  // A value that is still loading may be older than this write.
  openings++;
  // The pressed button is about to be disabled or hidden, and would lose the focus.
  focusValue();
  note("");
  report(editor, null);
  const { done, version, problem, conflict } = await writeIfUnchanged(editor, method, key, expected, bytes);
  editor.running = null;
  collect();
  if (!done) {
    report(editor, problem, conflict);
    if (left.has(editor)) offerReturn(editor, method);
    return;
  }
  left.delete(editor);
  relist(key, version);
  note(label(key) + ": " + done);
  if (editor !== shown) return;
  if (method === "DELETE" || (editor.text === text && !editor.stays)) {
    closeEditor();
    place("note").scrollIntoView({ block: "nearest" });
  } else {
    // The editor continues from the version that it has written.
    const stored = { ...editor.stored, key, version, bytes, text, expiry: expected.expiry };
    Object.assign(editor, { stored, firstName: editor.name, inDoubt: false });
    report(editor, null);
  }
}

// Shows that the write of an editor that the user has left has failed.
function offerReturn(editor, method) {
  const button = place("failed").appendChild(Object.assign(document.createElement("button"), { type: "button" }));
  button.textContent = (method === "PUT" ? "Saving" : "Deleting") + ` “${editor.name}” ran into a problem. Return to it`;
  button.addEventListener("click", () => leave() && showEditor(editor));
  left.set(editor, button);
}

// The first click of a double click can change a button, or move another one under the pointer. So the second click
// counts only on the same button, and not in the form.
let firstClicked = null;
addEventListener("click", event => {
  const control = event.target.closest("button, a");
  if (event.detail <= 1) {
    firstClicked = control;
  } else if (control && (control !== firstClicked || control.matches("#entry *"))) {
    event.preventDefault();
    event.stopPropagation();
  }
}, true);
place("entry").addEventListener("submit", event => { event.preventDefault(); if (mayEdit(shown.stored)) change("PUT", shown.stored); });
// Enter would submit the form before the user has typed a value.
place("key").addEventListener("keydown", event => {
  if (event.key !== "Enter" || event.isComposing) return;
  event.preventDefault();
  place("value").focus();
});
// A conflict concerns the name that was sent.
place("key").addEventListener("input", () => report(shown, null));
place("insist").addEventListener("click", () => change(shown.conflict.method, shown.conflict.stored));
place("reload").addEventListener("click", () => open(shown.conflict.stored.key));
place("delete").addEventListener("click", () => {
  const risk = shown.stored.expiry === "lease" ? " It has a lease: if it is a lock, a second client can acquire it while its holder still works." : "";
  if (confirm(`Delete the key “${shown.name}”?` + risk)) change("DELETE", shown.stored);
});
place("close").addEventListener("click", leave);
place("new").addEventListener("click", () => {
  if (!leave()) return;
  openings++;
  edit(NEW_KEY);
  place("key").focus();
});
onbeforeunload = event => {
  collect();
  if (left.size > 0 || (shown && (shown.running || hasChanges(shown)))) event.preventDefault();
};
