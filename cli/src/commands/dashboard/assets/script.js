// Keeps the page up to date, and adds keys, search while typing and buttons that copy. The pages work without it too.
"use strict";

const find = (selector, from = document) => from.querySelector(selector);
const field = find("header input");
let isLoading = false;
let wanted = null;
let nextLoad = 0;
let hasMissedPage = false;

// These are in milliseconds.
const PULSE = 2000;
const MAX_SILENCE = 10000;
const MAX_LOADING = 60000;
// A page that takes long to load is loaded less often, so that it costs the cluster little.
const PAUSE_PER_LOADING = 10;

// Makes a node equal to another one. The parts that are equal already stay, with their selection and scroll position.
function update(old, next) {
  if (old.isEqualNode(next)) return;
  const [olds, nexts] = [[...old.childNodes], [...next.childNodes]];
  if (olds.length !== nexts.length || !old.cloneNode().isEqualNode(next.cloneNode())) old.replaceWith(next);
  else olds.forEach((child, index) => update(child, nexts[index]));
}

// Shows the content of a page. What is open, and what has the focus, is up to the user.
function replaceContent(next) {
  for (const details of next.querySelectorAll("details")) details.open = document.getElementById(details.id)?.open ?? details.open;
  const name = (element) => element.getAttribute("href") ?? element.dataset.copy ?? element.parentElement?.id;
  const focused = document.activeElement;
  const focusedName = name(focused);
  update(find("main"), next);
  if (!focused.isConnected) [...find("main").querySelectorAll(focused.localName)].find((it) => name(it) === focusedName)?.focus();
}

// Shows a page without leaving the present one. Of several that are wanted at the same time, only the last one is loaded.
async function show(address) {
  wanted = address;
  if (isLoading) return;
  isLoading = true;
  while (wanted) {
    const start = performance.now();
    const request = fetch(wanted, { signal: AbortSignal.timeout(MAX_LOADING) });
    wanted = null;
    const text = await request.then((response) => response.text()).catch(() => "");
    const page = new DOMParser().parseFromString(text, "text/html");
    hasMissedPage = !find("main", page);
    if (hasMissedPage) continue;
    document.title = page.title;
    replaceContent(find("main", page));
    nextLoad = performance.now() + (performance.now() - start) * PAUSE_PER_LOADING;
  }
  isLoading = false;
}

// Asks the dashboard how far the pages can be trusted. That takes no request to the cluster, so it never waits for one.
async function readPulse() {
  try {
    const response = await fetch(find("main").dataset.pulse, { signal: AbortSignal.timeout(MAX_SILENCE) });
    return response.ok ? await response.text() : "restarted";
  } catch {
    return "off";
  }
}

async function follow() {
  if (!document.hidden) {
    const state = await readPulse();
    const isConnected = !["off", "restarted"].includes(state);
    document.documentElement.dataset.live = isConnected && hasMissedPage ? "off" : state;
    const isDue = performance.now() >= nextLoad || state !== find("main").dataset.state;
    if (isConnected && isDue && !isLoading) show(location.href);
  }
  setTimeout(follow, PULSE);
}

function search() {
  const address = `${field.form.action}?${new URLSearchParams(new FormData(field.form))}`;
  if (location.pathname === new URL(field.form.action).pathname) history.replaceState(null, "", address);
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
  const isTyping = event.target.matches("input");
  const isInList = isTyping || event.target.matches("[data-row]");
  const keys = {
    "/": () => field.select(),
    "?": () => find("#help").showModal(),
    j: () => move(1),
    k: () => move(-1),
    Escape: () => (isTyping ? event.target.blur() : find("[rel=up]")?.click()),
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
nextLoad = performance.now() + performance.getEntriesByType("navigation")[0].responseEnd * PAUSE_PER_LOADING;
follow();
