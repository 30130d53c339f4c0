// Keeps the page up to date, and adds keys, search while typing and buttons that copy. The pages work without it too.
"use strict";

const find = (selector, from = document) => from.querySelector(selector);
const field = find("header input");
let source = null;
let wanted = null;
let isLoading = false;
let hasMissedPage = false;
let silence = null;

// The dashboard sends a sign of life every three seconds. These are in milliseconds.
const MAX_SILENCE = 10000;
const MAX_LOADING = 30000;

function setConnected(isConnected) {
  const isStill = "still" in find("main").dataset;
  document.documentElement.dataset.live = !isConnected || hasMissedPage ? "off" : isStill ? "still" : "on";
  if (isConnected) awaitSign();
}

// A connection that hangs gives no error.
function awaitSign() {
  clearTimeout(silence);
  silence = setTimeout(() => setConnected(false), MAX_SILENCE);
}

function onSign(hasChanged) {
  setConnected(true);
  // A still page is read only on request.
  if (hasMissedPage || (hasChanged && !("still" in find("main").dataset))) show(location.href);
}

// Makes an element like another one, and keeps the parts that are equal, with their focus and selection.
function update(old, next) {
  if (old.isEqualNode(next)) return;
  if (old.nodeType !== Node.ELEMENT_NODE) {
    old.nodeValue = next.nodeValue;
    return;
  }
  // Whether details are open is up to the user.
  const isOurs = ({ name }) => name !== "open";
  for (const { name } of [...old.attributes].filter(isOurs)) if (!next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of [...next.attributes].filter(isOurs)) old.setAttribute(name, value);
  const named = new Map([...old.children].filter((child) => child.id).map((child) => [child.id, child]));
  let place = old.firstChild;
  for (const child of [...next.childNodes]) {
    const isAlike = place && !place.id && !child.id && place.nodeName === child.nodeName;
    const same = isAlike ? place : named.get(child.id);
    if (same && same === place) place = place.nextSibling;
    else old.insertBefore(same ?? child, place);
    if (same) update(same, child);
  }
  while (place) {
    const gone = place;
    place = place.nextSibling;
    gone.remove();
  }
}

// Shows a page without leaving the present one. Of several that are wanted at the same time, only the last one is loaded.
async function show(address) {
  wanted = address;
  if (isLoading) return;
  isLoading = true;
  while (wanted) {
    const next = wanted;
    wanted = null;
    const request = fetch(next, { signal: AbortSignal.timeout(MAX_LOADING) });
    const text = await request.then((response) => response.text()).catch(() => "");
    const page = new DOMParser().parseFromString(text, "text/html");
    hasMissedPage = !find("main", page);
    if (hasMissedPage) {
      setConnected(false);
      continue;
    }
    const focused = document.activeElement;
    document.title = page.title;
    update(find("main"), find("main", page));
    // An element that has moved loses the focus.
    if (focused !== document.activeElement && focused.isConnected) focused.focus();
    setConnected(true);
    listen();
  }
  isLoading = false;
}

// Waits for changes of the page that is shown, unless nobody sees it.
function listen() {
  const address = find("main").dataset.changes;
  const about = new URLSearchParams(address.split("?")[1]).get("namespace");
  if (source?.about === about && source.readyState !== EventSource.CLOSED && !document.hidden) return;
  source?.close();
  source = null;
  clearTimeout(silence);
  if (document.hidden) return;
  awaitSign();
  source = Object.assign(new EventSource(address), { about });
  source.onopen = () => onSign(false);
  source.onerror = () => setConnected(false);
  source.onmessage = () => onSign(true);
  source.addEventListener("alive", () => onSign(false));
}

function search() {
  const address = `${field.form.action}?${new URLSearchParams(new FormData(field.form))}`;
  if (location.href.startsWith(field.form.action)) history.replaceState(null, "", address);
  else history.pushState(null, "", address);
  return show(address);
}

// Moves the focus to another row.
function move(step) {
  const rows = [...document.querySelectorAll("main [data-row]")];
  const next = rows.indexOf(document.activeElement) + step;
  rows[Math.max(0, Math.min(next, rows.length - 1))]?.focus();
}

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing || find("#help").open) return;
  const isTyping = event.target === field;
  const isInList = isTyping || event.target.matches("[data-row]");
  const keys = {
    "/": () => field.select(),
    "?": () => find("#help").showModal(),
    j: () => move(1),
    k: () => move(-1),
    Escape: () => (isTyping ? field.blur() : find("[rel=up]")?.click()),
  };
  const arrows = { ArrowDown: () => move(1), ArrowUp: () => move(-1), Escape: keys.Escape };
  const act = (isInList && arrows[event.key]) || (!isTyping && keys[event.key]);
  if (!act) return;
  event.preventDefault();
  act();
}

async function onClick(event) {
  const button = event.target.closest("[data-copy]");
  if (!button) return;
  await navigator.clipboard.writeText(button.dataset.copy);
  button.dataset.done = "";
  setTimeout(() => delete button.dataset.done, 2000);
}

addEventListener("keydown", onKey);
addEventListener("click", onClick);
addEventListener("visibilitychange", listen);
addEventListener("popstate", () => {
  field.value = new URLSearchParams(location.search).get("q") ?? "";
  show(location.href);
});
field.addEventListener("input", search);
field.form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await search();
  move(1);
});
find("#keys").addEventListener("click", () => find("#help").showModal());
listen();
