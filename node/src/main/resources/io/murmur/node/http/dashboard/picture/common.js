// Helpers that the dashboard's scripts share.
// Names, zones, keys and errors are untrusted. Insert them only as text or attribute values, never as markup.

const SVG = "http://www.w3.org/2000/svg";

export const $ = id => document.getElementById(id);

// ---- DOM helpers

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") node.addEventListener(name, value);
    else set(node, name, value);
  }
  node.append(...children.filter(child => child !== null && child !== undefined));
  return node;
}

export const el = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);
export const svg = (tag, attributes = {}, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);

/** Sets or removes an attribute, without touching the DOM if the value is unchanged. */
export function set(node, name, value) {
  if (value === null || value === undefined || value === false) node.removeAttribute(name);
  else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value === true ? "" : value);
}

export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** Replaces the children, unless they are the same. */
export function show(node, ...children) {
  const next = node.cloneNode(false);
  next.append(...children.filter(child => child !== null && child !== undefined));
  if (!node.isEqualNode(next)) node.replaceChildren(...next.childNodes);
}

export const pairs = entries => el("dl", {class: "pairs"},
  ...entries.filter(([, value]) => value !== undefined && value !== null && value !== "").flatMap(([term, value]) => [el("dt", {}, term), el("dd", {}, value)]));

// ---- formatting

export const number = new Intl.NumberFormat("en", {maximumFractionDigits: 0});
const short = new Intl.NumberFormat("en", {maximumSignificantDigits: 3, notation: "compact"});
export const count = value => value < 10_000 ? number.format(value) : short.format(value);
export const plural = (many, one, several = one + "s") => `${number.format(many)} ${many === 1 ? one : several}`;
export const range = (first, last) => first === last ? `${first}` : `${first}–${last}`;
export const clockTime = millis => new Date(millis).toLocaleTimeString("en-GB");
export const percent = share => `${(share * 100).toFixed(1)} %`;

export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? value.toFixed(0) : value.toFixed(1)} ${units[unit]}`;
}

export function duration(seconds) {
  if (seconds <= 0) return "–";
  if (seconds < 1e-3) return `${(seconds * 1e6).toFixed(0)} µs`;
  if (seconds < 1) return `${(seconds * 1e3).toPrecision(3)} ms`;
  if (seconds < 120) return `${seconds.toFixed(1)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${(seconds / 3600).toFixed(1)} h`;
  return `${number.format(seconds / 86_400)} days`;
}

export const truncate = (text, max) => [...text].length <= max ? text : [...text].slice(0, max - 1).join("") + "…";

// ---- requests

/** Fetches JSON from the node. Throws the node's error message on failure. */
export async function fetchJson(path) {
  let response, page;
  try {
    response = await fetch(path, {signal: AbortSignal.timeout(35_000)});
    page = await response.json();
  } catch {
    throw new Error("the node is not responding");
  }
  if (!response.ok) throw new Error(page.error ?? `the node returned HTTP ${response.status}`);
  return page;
}
