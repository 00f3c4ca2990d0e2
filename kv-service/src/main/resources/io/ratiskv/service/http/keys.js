// --- Keys ---------------------------------------------------------------------------------------
// Keys and values are untrusted bytes: they are shown as text, never as HTML.

const LISTED = 100, SEARCHED_PAGES = 20, SHOWN_BYTES = 4096, ATTEMPTS = 4, DATA_TIMEOUT = 35000, KEEP_TTL_LEVEL = 5;
let searches = 0, opened = null;

const hex = bytes => Array.from(bytes, b => b.toString(16).padStart(2, "0"));
const bytesOf = entry => entry.key !== undefined ? new TextEncoder().encode(entry.key)
  : Uint8Array.from(atob(entry.keyBase64), c => c.charCodeAt(0));
const address = key => "kv/" + hex(key).map(h => "%" + h).join("");
const note = (text, isBad) => { say("note", text); place("note").className = isBad ? "bad" : ""; };
const noteFailure = e => note("This server is not responding: " + e.message, true);

// Decodes UTF-8. Returns null if a text field would not preserve the bytes.
function textOf(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return /[\0\r]/.test(text) ? null : text;
  } catch (e) {
    return null;
  }
}

function dump(bytes) {
  const shown = hex(bytes.slice(0, SHOWN_BYTES)).join(" ");
  return shown + (bytes.length > SHOWN_BYTES ? " …" : "");
}

const label = key => textOf(key) ?? "bytes " + dump(key);

function showKey(entry) {
  const button = document.createElement("button"), key = bytesOf(entry);
  button.type = "button";
  button.appendChild(document.createElement("code")).textContent = label(key);
  button.appendChild(document.createElement("span")).textContent = "version " + entry.version;
  button.addEventListener("click", () => open(key).catch(noteFailure));
  place("found").appendChild(button);
}

// Lists keys by prefix, or scans a limited number of pages for keys that contain the text.
async function search(from) {
  const number = ++searches, text = place("wanted").value, anywhere = place("anywhere").checked;
  let next = from || "kv/?" + new URLSearchParams({ prefix: anywhere ? "" : text, limit: anywhere ? 1000 : LISTED });
  let found = 0, looked = 0;
  if (!from) place("found").replaceChildren();
  note(anywhere ? "Looking …" : "");
  for (let page = 0; next && found < LISTED && page < SEARCHED_PAGES; page++) {
    const answer = await request(next, DATA_TIMEOUT);
    if (number !== searches) return;
    if (!answer.ok) {
      note(await answer.text(), true);
      return;
    }
    const part = await answer.json();
    for (const entry of part.entries) {
      looked++;
      if (anywhere && !label(bytesOf(entry)).includes(text)) continue;
      found++;
      showKey(entry);
    }
    next = part.next && part.next.slice(1);
    if (!anywhere) break;
  }
  place("more").hidden = !next;
  place("more").onclick = () => lookFor(next);
  note(place("found").childElementCount === 0 ? "No key found" + (anywhere ? " among " + whole(looked) : "") + "." : "");
}

const lookFor = from => search(from).catch(noteFailure);

const lifetime = expiry => expiry === "lease" ? ", has a lease: read-only, because a write could break a lock"
  : expiry > 0 ? ", expires in " + duration(1000 * expiry) : "";

// Shows a value, or the form for a new key.
async function open(key) {
  const answer = key && await request(address(key), DATA_TIMEOUT);
  if (answer && !answer.ok) {
    note(label(key) + ": " + await answer.text(), true);
    return;
  }
  const value = answer ? new Uint8Array(await answer.arrayBuffer()) : new Uint8Array(), text = textOf(value);
  const mayWrite = !answer || (answer.headers.get("Allow") || "").includes("PUT");
  const expiry = answer && answer.headers.get("Kv-Expiry"), mayEdit = mayWrite && text !== null && expiry !== "lease";
  // A compressing proxy makes the ETag weak, and If-Match requires a strong one.
  opened = { key, expiry, etag: answer && answer.headers.get("ETag").replace("W/", "") };
  place("key").value = key ? label(key) : place("wanted").value;
  place("key").readOnly = !!key;
  place("value").value = text ?? dump(value);
  place("value").readOnly = !mayEdit;
  place("save").hidden = !mayEdit;
  place("delete").hidden = !mayWrite || !key;
  place("download").hidden = !key;
  if (key) place("download").href = address(key);
  say("about", key ? "version " + opened.etag.replaceAll('"', "") + ", " + size(value.length) + (text === null ? ", not a text" : "")
    + lifetime(expiry) : "New key");
  place("entry").hidden = false;
  note("");
  place("entry").scrollIntoView({ block: "nearest" });
  if (!key) place("key").focus();
}

// Retries are safe: with the same Idempotency-Key, the write is applied at most once.
async function write(method, target, condition, body) {
  const headers = { ...condition, "Idempotency-Key": hex(crypto.getRandomValues(new Uint8Array(16))).join("") };
  let said = "", isUnknown = false;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) await new Promise(later => setTimeout(later, 1000));
    try {
      const answer = await request(target, DATA_TIMEOUT, { method, headers, body });
      said = await answer.text();
      if (![429, 503, 504].includes(answer.status)) return { ok: answer.ok, said };
      isUnknown ||= answer.status === 504;
    } catch (e) {
      said = "No response: " + e.message + ".";
      isUnknown = true;
    }
    note(said + " Trying again …", true);
  }
  return { ok: false, said: isUnknown ? "the outcome is unknown; open the key again to see it" : said };
}

async function change(method) {
  const key = opened.key || new TextEncoder().encode(place("key").value);
  const condition = opened.etag ? { "If-Match": opened.etag } : { "If-None-Match": "*" };
  // A key can get a TTL or a lease without a new version, so the server decides if the cluster supports that.
  const keeps = method === "PUT" && opened.key && (opened.expiry !== "never" || featureLevel >= KEEP_TTL_LEVEL);
  const target = address(key) + (keeps ? "?ttl=keep" : "");
  const { ok, said } = await write(method, target, condition, method === "PUT" ? place("value").value : undefined);
  if (ok) {
    place("entry").hidden = true;
    await lookFor();
  }
  note(label(key) + ": " + said, !ok);
}

place("search").addEventListener("submit", event => { event.preventDefault(); lookFor(); });
place("new").addEventListener("click", () => open(null));
place("entry").addEventListener("submit", event => { event.preventDefault(); if (!place("save").hidden) change("PUT"); });
place("delete").addEventListener("click", () => {
  const risk = opened.expiry === "lease" ? " It has a lease: if it is a lock, a second client can acquire it while its holder still works." : "";
  if (confirm("Delete this key?" + risk)) change("DELETE");
});
place("close").addEventListener("click", () => { place("entry").hidden = true; });
lookFor();
