// --- Key list -----------------------------------------------------------------------------------
// Keys and values are untrusted bytes: they are shown as text, never as HTML.

const LISTED = 100, SEARCHED_PAGES = 20, SHOWN_BYTES = 4096, DATA_TIMEOUT = 35000;
const SEPARATORS = [..."/#:"].map(c => c.charCodeAt(0)), MAX_KEY_BYTES = 4096, CARRIAGE_RETURN = 13;
const RETRY_RECORDS = new TextEncoder().encode("~idempotency/");
// "listed" is the prefix that is being shown; null for a search anywhere.
let searches = 0, listed = null, isWanted = () => false;

const hex = bytes => Array.from(bytes, b => b.toString(16).padStart(2, "0"));
const bytesOf = entry => entry.key !== undefined ? new TextEncoder().encode(entry.key)
  : Uint8Array.from(atob(entry.keyBase64), c => c.charCodeAt(0));
const encoded = bytes => hex(bytes).map(h => "%" + h).join("");
const address = key => "kv/" + encoded(key);
const noResponse = e => "This server is not responding: " + e.message + ".";
const noteFailure = e => note(noResponse(e), true);
const pause = millis => new Promise(later => setTimeout(later, millis));
// The status 0 stands for no response.
const isTemporary = status => status === 0 || status === 429 || status >= 500;

function note(text, isBad) {
  say("note", text);
  place("note").className = isBad ? "bad" : "";
  if (isBad) place("note").scrollIntoView({ block: "nearest" });
}

// Orders keys as the store does.
function compare(key, other) {
  const i = key.findIndex((byte, j) => byte !== other[j]);
  return i < 0 || i >= other.length ? key.length - other.length : key[i] - other[i];
}

// Decodes UTF-8. Returns null for other bytes, and for text with a NUL character.
function textOf(bytes) {
  try {
    return bytes.includes(0) ? null : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (e) {
    return null;
  }
}

const nameOf = key => key.includes(CARRIAGE_RETURN) ? null : textOf(key);

function dump(bytes) {
  const shown = hex(bytes.slice(0, SHOWN_BYTES)).join(" ");
  return shown + (bytes.length > SHOWN_BYTES ? " …" : "");
}

const label = key => nameOf(key) ?? "bytes " + dump(key);

function listRow(key, remark, action) {
  const button = Object.assign(document.createElement("button"), { type: "button", key });
  const name = button.appendChild(document.createElement("code"));
  name.textContent = label(key);
  if (isIn(key, RETRY_RECORDS)) {
    name.appendChild(document.createElement("small")).textContent =
      "Kept for ten minutes, so that a write from this page or the HTTP API is safe to retry.";
  }
  button.appendChild(document.createElement("span")).textContent = remark;
  button.addEventListener("click", () => action(key).catch(noteFailure));
  return button;
}

const keyRow = (key, version) => listRow(key, "version " + version, open);
const showKey = entry => place("found").append(keyRow(bytesOf(entry), entry.version));
const showFolder = folder => place("found").append(Object.assign(listRow(folder, "folder", enter), { isFolder: true }));

// Returns the key up to the end of the part that begins at "start", as "kv du" splits it; null if that part has no separator.
function folderOf(key, start) {
  const end = key.findIndex((byte, i) => i > start && SEPARATORS.includes(byte));
  return end < 0 ? null : key.slice(0, end + 1);
}

const isIn = (key, folder) => !!folder && folder.every((byte, i) => key[i] === byte);

function parentOf(prefix) {
  let parent = new Uint8Array();
  for (let next; (next = folderOf(prefix, parent.length)) && next.length < prefix.length;) parent = next;
  return parent;
}

// Returns a page of keys; null if the request is rejected, or if a newer search has begun. It keeps trying through an outage.
async function fetchPage(url, number) {
  for (let attempt = 0; number === searches; attempt++) {
    const { ok, status, body } = await request(url, DATA_TIMEOUT)
      .then(async answer => ({ ok: answer.ok, status: answer.status, body: await answer.text() }))
      .catch(e => ({ status: 0, body: noResponse(e) }));
    if (number !== searches) break;
    if (ok) return JSON.parse(body);
    if (!isTemporary(status)) {
      note(body, true);
      break;
    }
    // A note scrolls the page, so it is not repeated.
    if (attempt === 0) note(body + " Trying again …", true);
    await pause(PERIOD);
  }
  return null;
}

// Sets what continues the list. It is called after each page, so that a rejected request can be repeated.
function offerMore(action) {
  const more = place("more");
  more.hidden = !action;
  more.onclick = async () => {
    more.disabled = true;
    await action().catch(noteFailure);
    more.disabled = false;
  };
}

// Lists the keys and folders under a prefix. It skips the rest of each folder, so a folder usually costs one request at most.
async function browse(prefix, after = new Uint8Array(), folder = null) {
  const number = ++searches;
  for (let rows = 0, pages = 0; after && rows < LISTED && pages < LISTED; pages++) {
    const page = await fetchPage(`kv/?prefix=${encoded(prefix)}&after=${encoded(after)}&limit=${LISTED}`, number);
    if (!page) return;
    const keys = page.entries.map(bytesOf);
    keys.forEach((key, i) => {
      if (isIn(key, folder)) return;
      const own = folder = folderOf(key, prefix.length);
      const hasOthers = own && (i + 1 < keys.length ? isIn(keys[i + 1], own) : page.next);
      if (hasOthers) showFolder(own); else showKey(page.entries[i]);
      rows++;
    });
    const last = keys.at(-1), skips = page.next && folder && folder.length < MAX_KEY_BYTES && last[folder.length] !== 0xff;
    after = skips ? Uint8Array.of(...folder, 0xff) : page.next && last;
    offerMore(after && (() => browse(prefix, after, folder)));
  }
  note(place("found").childElementCount === 0 ? "No key found." : "");
}

function begin(prefix, text) {
  listed = prefix;
  isWanted = key => prefix ? isIn(key, prefix) : label(key).includes(text);
  place("more").disabled = false;
  place("found").replaceChildren();
  place("up").hidden = !prefix?.length;
  offerMore(null);
  note(prefix ? "" : "Looking …");
}

function enter(prefix) {
  place("wanted").value = nameOf(prefix) ?? "";
  begin(prefix);
  return browse(prefix);
}

// Scans a limited number of pages for keys that contain the text.
async function search(text, next = "kv/?prefix=&limit=1000") {
  const number = ++searches;
  let found = 0, looked = 0;
  for (let pages = 0; next && found < LISTED && pages < SEARCHED_PAGES; pages++) {
    const page = await fetchPage(next, number);
    if (!page) return;
    const matches = page.entries.filter(entry => isWanted(bytesOf(entry)));
    matches.forEach(showKey);
    found += matches.length;
    looked += page.entries.length;
    next = page.next && page.next.slice(1);
    offerMore(next && (() => search(text, next)));
  }
  note(place("found").childElementCount === 0 ? "No key found among " + whole(looked) + "." : "");
}

function lookFor() {
  const text = place("wanted").value, prefix = place("anywhere").checked ? null : new TextEncoder().encode(text);
  begin(prefix, text);
  return (prefix ? browse(prefix) : search(text)).catch(noteFailure);
}

// Updates a written key's row in place, so that the list keeps its position. "version" is null after a deletion.
function relist(key, version) {
  const rows = [...place("found").children], own = rows.find(row => !row.isFolder && compare(row.key, key) === 0);
  if (own) {
    if (version) own.lastChild.textContent = "version " + version; else own.remove();
  } else if (version && isWanted(key) && !rows.some(row => row.isFolder && isIn(key, row.key))) {
    const next = rows.find(row => compare(row.key, key) > 0);
    // A key after the last row is otherwise left to "More".
    if (next || place("more").hidden) place("found").insertBefore(keyRow(key, version), next ?? null);
  }
}

place("search").addEventListener("submit", event => { event.preventDefault(); lookFor(); });
place("up").addEventListener("click", () => enter(parentOf(listed)).catch(noteFailure));
lookFor();
