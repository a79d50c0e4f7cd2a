// Draws the charts of the last hour. The past comes from /inspect/history, and the "state" events extend it.

import {$, bytes, clockTime, count, duration, el, fetchJson, set, setText, show, svg} from "./common.js";

const STEP_MILLIS = 10_000;
const MAX_SPAN_MILLIS = 3_600_000;
const MIN_SPAN_MILLIS = 120_000;
const MAX_LEGEND_NODES = 12;
const WIDTH = 360, HEIGHT = 60;

/**
 * The figures of a node. `index` is the position in a sample, and `floor` is the least top of the scale. A chart's
 * caption shows the node that `worst` selects, or else the sum.
 */
export const METRICS = [
  {label: "Requests/s", index: 0, of: node => node.requestsPerSecond, format: count, floor: 10},
  {label: "Errors/s", index: 4, of: node => node.vitals?.errorsPerSecond, format: count, floor: 1},
  {label: "p99", index: 1, of: node => node.p99Seconds * 1e6, format: micros => duration(micros / 1e6), floor: 1000, worst: Math.max},
  {label: "Hints", index: 2, of: node => node.hints, format: count, floor: 10},
  {label: "CPU", index: 5, of: node => node.vitals?.cpuPercent, format: value => `${value} %`, floor: 100, worst: Math.max},
  {label: "Throttled", index: 8, of: node => node.vitals?.throttledPercent, format: value => `${value} %`, floor: 100, worst: Math.max},
  {label: "CPU wait", index: 9, of: node => node.vitals?.cpuWaitPercent, format: value => `${value} %`, floor: 100, worst: Math.max},
  {label: "Memory", index: 6, of: node => node.vitals?.memoryBytes, format: bytes, floor: 1024, worst: Math.max},
  {label: "Free disk", index: 7, of: node => node.vitals?.diskFreeBytes, format: bytes, floor: 1024, worst: Math.min},
  {label: "Stored", index: 3, of: node => node.storedBytes, format: bytes, floor: 1024},
];

const series = new Map(); // by node name: the highest values by the start of their step
let current = []; // [name, values] of the live nodes
let first = 0, last = 0; // the steps at the charts' edges
let pointed = null; // the step under the pointer

function add(name, step, values) {
  if (!series.has(name)) series.set(name, new Map());
  const known = series.get(name).get(step) ?? [];
  values.forEach((value, index) => known[index] = Math.max(value, known[index] ?? 0));
  series.get(name).set(step, known);
}

/** Adds the history of all nodes that answer. Returns whether all live nodes have answered. */
export async function loadHistory() {
  try {
    const {samples, nodes} = await fetchJson("inspect/history");
    for (const [name, steps] of Object.entries(samples)) {
      for (const [step, values] of Object.entries(steps)) add(name, Number(step), values);
    }
    const silent = current.map(([name]) => name).filter(name => !nodes.includes(name));
    setText($("history-problem"), silent.length === 0 ? "" : `The past may be incomplete: no answer from ${silent.join(", ")} yet.`);
    return silent.length === 0;
  } catch (error) {
    setText($("history-problem"), `The past is missing: ${error.message}`);
    return false;
  }
}

/** Records the figures of the live nodes at a time in epoch milliseconds. */
export function record(at, nodes) {
  last = at - at % STEP_MILLIS;
  current = nodes.map(node => {
    const values = [];
    for (const {index, of} of METRICS) if (of(node) !== undefined) values[index] = of(node);
    add(node.name, last, values);
    return [node.name, values];
  });
  drawCaptions();
}

const charts = METRICS.map(metric => {
  const parts = {metric, value: el("span"), top: el("span", {class: "scale"}), lines: svg("g"), outages: svg("path", {class: "outage"}), marks: svg("path", {class: "event"}), cursor: svg("path", {class: "cursor"}), axis: el("div", {class: "axis"})};
  $("charts").append(el("figure", {"data-metric": metric.label}, el("figcaption", {}, el("span", {}, metric.label), parts.value), parts.top,
    svg("svg", {viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true", pointermove: pointAt, pointerdown: pointAt, pointerleave: pointAt},
      parts.outages, parts.marks, parts.lines, parts.cursor), parts.axis));
  return parts;
});

const x = at => (WIDTH * Math.min(1, (at - first) / (last - first))).toFixed(1);

function pointAt(event) {
  const box = event.currentTarget.getBoundingClientRect();
  const isOutside = event.type === "pointerleave" || first === 0;
  pointed = isOutside ? null : first + STEP_MILLIS * Math.round((event.clientX - box.left) / box.width * (last - first) / STEP_MILLIS);
  drawCaptions();
}

/** Shows the current figures, or those under the pointer. */
function drawCaptions() {
  const nodes = pointed === null ? current : [...series].map(([name, steps]) => [name, steps.get(pointed) ?? []]);
  setText($("history-at"), pointed === null ? "" : `at ${clockTime(pointed)}`);
  for (const {metric: {index, format, worst}, value, cursor} of charts) {
    const known = nodes.filter(([, values]) => values[index] !== undefined);
    const numbers = known.map(([, values]) => values[index]);
    const shown = worst ? worst(...numbers) : numbers.reduce((sum, each) => sum + each, 0);
    if (known.length === 0) show(value, "–");
    else show(value, el("b", {}, format(shown)), shown === 0 ? "" : worst ? ` on ${known[numbers.indexOf(shown)][0]}` : " total");
    set(cursor, "d", pointed === null ? "" : `M${x(pointed)} 0V${HEIGHT}`);
  }
}

/** Draws one line for each node, shades its gaps, and marks the events. `members` maps names to zones and CSS classes. */
export function drawCharts(events, members) {
  first = last - MIN_SPAN_MILLIS;
  for (const [name, steps] of series) {
    for (const step of steps.keys()) {
      if (step < last - MAX_SPAN_MILLIS) steps.delete(step);
      else first = Math.min(first, step);
    }
    if (steps.size === 0) series.delete(name);
  }
  if (document.hidden) return;
  const marked = events.filter(event => event.at >= first).map(event => `M${x(event.at)} 0V${HEIGHT}`).join("");
  const gaps = new Set();
  for (const [name, steps] of series) {
    const end = members.has(name) ? last : Math.max(...steps.keys());
    for (let step = Math.min(...steps.keys()); step <= end; step += STEP_MILLIS) if (!steps.has(step)) gaps.add(step);
  }
  const shaded = [...gaps].map(step => `M${x(step)} 0H${x(step + STEP_MILLIS)}V${HEIGHT}H${x(step)}Z`).join("");
  const classOf = name => members.get(name)?.classes ?? "former";
  for (const {metric: {index, format, floor}, top, lines, marks, outages, axis} of charts) {
    let max = floor;
    for (const steps of series.values()) for (const values of steps.values()) max = Math.max(max, values[index] ?? 0);
    show(lines, ...[...series].map(([name, steps]) => {
      let d = "";
      for (let step = first, isGap = true; step <= last; step += STEP_MILLIS) {
        const value = steps.get(step)?.[index];
        // "h0" makes a single sample visible as a dot.
        if (value !== undefined) d += `${isGap ? "M" : "L"}${x(step)} ${(HEIGHT * (1 - value / max)).toFixed(1)}${isGap ? "h0" : ""}`;
        isGap = value === undefined;
      }
      return svg("path", {class: `line ${classOf(name)}`, "data-name": name, d});
    }));
    set(marks, "d", marked);
    set(outages, "d", shaded);
    setText(top, format(max));
    show(axis, ...[first, (first + last) / 2, last].map(at => el("span", {}, clockTime(at).slice(0, 5))));
  }
  const entry = (path, ...text) => el("li", {}, svg("svg", {viewBox: "0 0 24 12", "aria-hidden": "true"}, svg("path", path)), ...text);
  const names = series.size > MAX_LEGEND_NODES ? [] : [...series.keys()].sort();
  show($("legend"), ...names.map(name => entry({class: `line ${classOf(name)}`, d: "M1 6H23"}, name, el("span", {class: "faint"}, members.get(name)?.zone))),
    gaps.size === 0 ? null : entry({class: "outage", d: "M0 0H24V12H0Z"}, "node down"));
}
