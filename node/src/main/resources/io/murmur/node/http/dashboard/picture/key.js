// The open key: keeps it in the URL, refreshes it from /keys/{cache}/{key}, and renders its details.

import {bytes, duration, el, fetchJson, number, pairs, plural} from "./common.js";

const REFRESH_MILLIS = 2_000;

// ---- the URL's fragment: "data" in the Data view, followed by the path of the open key, if any

const FRAGMENT = /^#(data)?(\/keys\/.+)?$/;

/** Returns whether the URL selects the Data view, and the path of its key or else undefined. */
export function place() {
  const [, view, href] = FRAGMENT.exec(location.hash) ?? [];
  return {isData: view !== undefined, href};
}

/** Opens the key with a path in the current view, or closes the open key. The browser's Back button undoes that. */
export function goToKey(href = "") {
  if (href !== (place().href ?? "")) history.pushState(null, "", `#${place().isData ? "data" : ""}${href}`);
  dispatchEvent(new PopStateEvent("popstate"));
}

/** Returns the path of a key whose name is written as the page shows it. Any other backslash stands for itself. */
export function hrefOf(cache, name) {
  const encoded = name.toWellFormed().replace(/\\x([0-9a-fA-F]{2})|\\\\|[^]/gu,
    (text, hex) => hex === undefined ? encodeURIComponent(text === "\\\\" ? "\\" : text) : `%${hex}`);
  // The encoded slash stops the browser from removing the keys "." and ".." from the path.
  return `/keys/${encodeURIComponent(cache)}%2F${encoded}`;
}

/** Returns the name to show until the node has sent its own. */
function nameIn(href) {
  const encoded = href.replace(/^\/keys\/.*?(\/|%2F)/, "");
  try {
    return decodeURIComponent(encoded);
  } catch {
    return encoded;
  }
}

/**
 * Follows the open key of one view. Calls `onChange(key, isNew)` when it is opened or refreshed, with
 * `{href, name, page?, error?}`, and with null when it is closed.
 */
export function watchKey(isData, onChange) {
  let open = null;
  async function refresh() {
    const key = open;
    if (key === null || key.isBusy) return;
    key.isBusy = true;
    try {
      const page = await fetchJson(`.${key.href}`);
      Object.assign(key, {page, name: page.key, error: undefined});
    } catch (error) {
      Object.assign(key, {page: undefined, error: error.message});
    }
    key.isBusy = false;
    if (key === open) onChange(key, false);
  }
  function navigate() {
    const href = place().isData === isData ? place().href : undefined;
    if (href === undefined && open === null) return;
    open = href === undefined ? null : {href, name: nameIn(href)};
    onChange(open, true);
    refresh();
  }
  addEventListener("popstate", navigate);
  setInterval(() => document.hidden || refresh(), REFRESH_MILLIS);
  navigate();
}

// ---- details

const timestamp = text => new Date(text).toLocaleString("sv-SE");

/**
 * Returns the elements that describe a key: its type, size and expiry, and the copy on each replica.
 * `page` and `error` are both undefined while the request is in flight. `icon` creates the icon for a node id.
 */
export function keyDetails({page, error}, icon = () => null) {
  if (error !== undefined) return [el("p", {class: "error"}, error)];
  if (page === undefined) return [el("p", {}, "Querying replicas…")];
  const isHeld = page.copies.some(copy => copy.responded && copy.kind !== "none");
  const missing = page.copies.filter(copy => !copy.responded).length;
  const verdict = page.allAgree ? isHeld ? "All replicas agree." : "No replica has this key."
    : missing > 0 ? `${plural(missing, "replica")} did not respond.` : "Replicas differ.";
  return [
    facts(page),
    el("p", {class: page.allAgree ? "verdict" : "verdict warn"}, verdict),
    el("ul", {class: "copies", "aria-label": "Replicas"}, ...page.copies.map(copy => copyLine(copy, icon))),
    pairs([["Cache", page.cache], ["Slot", `${page.slot}, in partition ${page.partition}`],
      ["Fallback nodes", page.fallbackNodes.join(", ") || "none"], ["Ring epoch", `${page.epoch}`]]),
  ];
}

function facts(page) {
  if (page.type === "none" || page.type === "unknown") return null;
  const fact = (term, value) => el("div", {}, el("dt", {}, term), el("dd", {}, value));
  return el("dl", {class: "facts"},
    fact("Type", page.type),
    fact("Size", bytes(page.bytes)),
    page.elements === undefined ? null : fact("Elements", number.format(page.elements)),
    fact("Expires", page.expiresAt === null ? "never" : `in ${duration(page.ttlMillis / 1000)}, at ${timestamp(page.expiresAt)}`));
}

function copyLine(copy, icon) {
  const what = !copy.responded ? el("span", {class: "bad"}, `no response: ${copy.error}`)
    : copy.kind === "none" ? "not found"
    : copy.kind === "tombstone" ? "deleted"
    : copy.kind === "evicted" ? "evicted"
    : copy.expired ? `expired ${timestamp(copy.expiresAt)}`
    : `${bytes(copy.bytes)}, written ${timestamp(copy.writtenAt)}`;
  return el("li", {}, icon(copy.id), el("b", {}, copy.name, copy.role === "owner" ? "" : ` (${copy.role})`),
    el("div", {}, el("div", {class: "what"}, what, copy.responded && !copy.agrees ? el("b", {class: "warn"}, " · stale or missing") : ""),
      copy.hintsOn === undefined ? null : el("div", {class: "version"}, remedy(copy)),
      copy.version ? el("div", {class: "version"}, `version ${copy.version}`) : null));
}

/** Says how a replica that is stale or silent will get the writes that it has missed. */
function remedy({hintsOn, responded}) {
  if (hintsOn.length > 0) return `Writes for this node wait as hints on ${hintsOn.join(", ")}.`;
  return responded ? "No node that answered has a hint for it. A quorum read or the next repair updates it." : "";
}
