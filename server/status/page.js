// Updates the page every two seconds, also in a hidden tab, whose title and icon are still visible.
const lost = document.getElementById("lost");
const LOGIN = ["Login needed", "This node wants a name and a token. Reload this page to log in."];
const SILENT = ["No response", "This node does not answer. Check it, or ask another node."];
let since = new Date();

// Replaces only the nodes that differ, so that a selection survives unless its own text changes.
function update(old, now) {
  if (old.isEqualNode(now)) return;
  const children = [...now.childNodes];
  if (old.childNodes.length !== children.length || !old.cloneNode().isEqualNode(now.cloneNode())) {
    return old.replaceWith(now);
  }
  [...old.childNodes].forEach((child, at) => update(child, children[at]));
}

function show(page) {
  const focus = document.activeElement.id;
  for (const part of document.querySelectorAll("[data-live]")) {
    const now = page.getElementById(part.id);
    if (now) update(part, now);
  }
  if (focus && document.activeElement.id !== focus) {
    document.getElementById(focus)?.focus({ preventScroll: true });
  }
  document.title = page.title;
  since = new Date();
  lost.hidden = true;
}

function showUnknown([words, sentence]) {
  const banner = document.getElementById("health").cloneNode(true);
  const [sign, heading, text] = banner.children;
  banner.className = "unknown";
  sign.textContent = "?";
  heading.textContent = words;
  text.textContent = sentence;
  update(document.getElementById("health"), banner);
  const icon = document.getElementById("icon");
  icon.href = icon.href.replace(/%23\w{6}/, "%23565e6a");
  document.title = `? ${words} - ticketd`;
  const note = `The cluster's state is unknown. This page dates from ${since.toLocaleString()}.`;
  if (lost.textContent !== note) lost.textContent = note;
  lost.hidden = false;
}

// A browser holds back a 401 while it asks for a password. That looks like a frozen node, except
// that a request without credentials is answered. The cache would queue it behind the first one.
async function asksForLogin() {
  const options = {
    method: "HEAD", credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(2000) };
  return fetch(location.href, options).then(answer => answer.status === 401, () => false);
}

async function refresh() {
  const request = new AbortController();
  const watchdog = setInterval(async () => {
    if (!await asksForLogin()) request.abort();
    if (!request.signal.aborted) showUnknown(LOGIN);
  }, 4000);
  try {
    const answer = await fetch(location.href, {
      headers: { Accept: "text/html" }, signal: request.signal });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    if (answer.ok && page.getElementById("health")) show(page);
    else if (answer.status === 401) showUnknown(LOGIN);
    else showUnknown(["No status", `The answer was HTTP ${answer.status}. Reload to read it.`]);
  } catch {
    showUnknown(SILENT);
  }
  clearInterval(watchdog);
  request.abort();
  setTimeout(refresh, 2000);
}
setTimeout(refresh, 2000);
