// Renders the Cluster view from /events: "ring" on each ring change, and "state" every second (full first, then deltas).

import {$, bytes, clockTime, count, duration, el, fetchJson, number, pairs, percent, plural, range, set, setText, show, svg, truncate} from "./common.js";
import {METRICS, drawCharts, loadHistory, record} from "./history.js";
import {goToKey, hrefOf, keyDetails, watchKey} from "./key.js";

const READS_MILLIS = 2_000;
const CHART_MILLIS = 5_000;
const SILENCE_MILLIS = 5_000;
const MAX_RETRY_MILLIS = 60_000;
const FAILURE = / is (dead|unreachable|stopped|not ready)$/;
const MAX_NOTES = 12;
const RECENT_KEYS = 6;
const LABELLED_NODES = 20;
const TAU = 2 * Math.PI;

// ---- model

const model = {
  link: "opening",
  lastEventAt: 0, // browser time of the last event
  clockOffset: 0, // the cluster's time minus the browser's
  head: null, // the last "state" event
  nodes: new Map(), // by id, in the format of /cluster
  order: [], // ids, by zone and name
  zones: [], // names
  palette: new Map(), // colour indexes (zone and shade) by node id
  ring: null,
  events: [], // the cluster's: [{at, description, seenBy}]
  notes: [], // events of this page's connection
  readsDueAt: 0, // browser time at which to load the share of reads in zone; Infinity while it is being loaded
  historyDueAt: 0, // browser time at which to load the past; Infinity if it is loaded or being loaded
  historyDelay: 1_000, // milliseconds until the next attempt, after one has failed
  pointed: null, // id of the node under the pointer
  chartsAt: 0, // time of the state that the charts show
  selection: null, // {kind: "node", id} | {kind: "arc", index} | {kind: "key", href, name, page?, error?}
  hover: -1, // index of the hovered arc, or -1
  focus: 0, // index of the arc with keyboard focus
  roving: null, // id of the node in the tab order
  keys: [],
};

/** Returns a node's status label, icon and severity. */
function condition(node) {
  const mayBeCutOff = model.head.problems.some(problem => problem.cause === "cut-off");
  switch (mayBeCutOff && node.state === "dead" ? "unreachable" : node.state) {
    case "suspect": return {word: "suspect", sign: "suspect", tone: "warn"};
    case "unreachable": return {word: "unreachable", sign: "unreachable", tone: "bad"};
    case "dead": return {word: "dead", sign: "dead", tone: "bad"};
    case "stopped": return {word: "stopped", sign: "stopped", tone: "bad"};
    case "left": return {word: "left", sign: "stopped", tone: ""};
    case "unknown": return {word: "unknown", sign: "unheard", tone: "warn"};
    default:
      if (node.role === "joining") return {word: "joining", sign: "joining", tone: "accent"};
      if (node.role === "leaving") return {word: "leaving", sign: "leaving", tone: "accent"};
      return {word: node.role === "none" ? "alive, not a member" : "alive", sign: "alive", tone: ""};
  }
}

const isUp = node => node !== undefined && (node.state === "alive" || node.state === "suspect");
const nameOf = id => model.nodes.get(id)?.name ?? model.ring?.members.find(member => member.id === id)?.name ?? id;
const colourClass = id => {
  const colour = model.palette.get(id);
  return colour === undefined ? "z0 s0" : `z${colour.zone % 6} s${colour.shade % 4}`;
};

/** Sorts the nodes and assigns colours, which are stable while the membership is unchanged. */
function arrange() {
  const known = [...model.nodes.values()];
  const zoneOf = node => node.region ? `${node.region} / ${node.zone}` : node.zone;
  const hasRegions = new Set(known.map(node => node.region)).size > 1;
  const label = node => hasRegions ? zoneOf(node) : node.zone;
  model.zones = [...new Set(known.map(label))].sort();
  known.sort((one, other) => label(one).localeCompare(label(other)) || one.name.localeCompare(other.name, "en", {numeric: true}));
  model.order = known.map(node => node.id);
  const inZone = new Map();
  model.palette = new Map(known.map(node => {
    const zone = model.zones.indexOf(label(node));
    const shade = inZone.get(zone) ?? 0;
    inZone.set(zone, shade + 1);
    return [node.id, {zone, shade, label: label(node)}];
  }));
}

// ---- node icons: each status has its own shape, so that it does not depend on colour alone

const SIGNS = {
  alive: {shape: "M0-8a8 8 0 1 0 .01 0z", sign: "M-3.4.4-1 2.8 3.6-2.2"},
  suspect: {shape: "M0-9 9.5 7.5h-19z", sign: "M0-3.2V2.2M0 5v.1", odd: true},
  unreachable: {shape: "M0-9 9.5 7.5h-19z", sign: "M0-3.2V2.2M0 5v.1", hollow: true, dotted: true},
  dead: {shape: "M-8-8h16v16h-16z", sign: "M-4-4 4 4M4-4-4 4", hollow: true},
  stopped: {shape: "M-8-8h16v16h-16z", sign: "M-4 0h8", hollow: true},
  unheard: {shape: "M0-8a8 8 0 1 0 .01 0z", sign: "M-2.2-2.4a2.4 2.4 0 1 1 2.6 2.9V2M.4 4.6v.1", hollow: true, dotted: true},
  joining: {shape: "M0-10 10 0 0 10-10 0z", sign: "M0-4v8M-4 0h8", odd: true},
  leaving: {shape: "M0-10 10 0 0 10-10 0z", sign: "M-4 0h8", odd: true},
};

const signClasses = kind => `${SIGNS[kind].hollow ? " hollow" : ""}${SIGNS[kind].dotted ? " dotted" : ""}${SIGNS[kind].odd ? " odd" : ""}`;

function nodeIcon(id) {
  const node = model.nodes.get(id);
  const kind = node === undefined ? "unheard" : condition(node).sign;
  return svg("svg", {class: "icon", viewBox: "-11 -11 22 22", "aria-hidden": "true"},
    svg("g", {class: `glyph ${colourClass(id)}${signClasses(kind)}`},
      svg("path", {class: "shape", d: SIGNS[kind].shape}), svg("path", {class: "sign", d: SIGNS[kind].sign})));
}

// ---- the ring

const TEXTURES = 6;
const stage = $("stage");
let drawn = null; // SVG elements for incremental updates; null forces a full redraw

/** Creates a fill pattern that identifies a zone without relying on colour. */
function texture(index) {
  const shapes = [
    [],
    [svg("circle", {cx: 3, cy: 3, r: 1.3})],
    [svg("path", {d: "M-1 7 7-1", class: "stroke"})],
    [svg("path", {d: "M0 3H6", class: "stroke"})],
    [svg("path", {d: "M3 0V6M0 3H6", class: "stroke"})],
    [svg("path", {d: "M-1-1 7 7", class: "stroke"})],
  ][index];
  for (const shape of shapes) {
    const isStroke = shape.getAttribute("class") === "stroke";
    shape.style.stroke = isStroke ? "var(--texture)" : "none";
    shape.style.fill = isStroke ? "none" : "var(--texture)";
    shape.style.strokeWidth = "1.4";
  }
  return svg("pattern", {id: `texture-${index}`, width: 6, height: 6, patternUnits: "userSpaceOnUse"}, ...shapes);
}

const at = (size, radius, turn) => {
  const angle = turn * TAU - TAU / 4;
  return [size / 2 + radius * Math.cos(angle), size / 2 + radius * Math.sin(angle)];
};
const point = ([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`;

/** Returns the SVG path of a ring segment. Angles are fractions of a full circle. */
function piece(size, inner, outer, from, to) {
  const isLarge = to - from > .5 ? 1 : 0;
  if (to - from > .999) {
    return piece(size, inner, outer, from, from + .5) + piece(size, inner, outer, from + .5, from + .9985);
  }
  return `M${point(at(size, outer, from))}A${outer.toFixed(1)} ${outer.toFixed(1)} 0 ${isLarge} 1 ${point(at(size, outer, to))}`
    + `L${point(at(size, inner, to))}A${inner.toFixed(1)} ${inner.toFixed(1)} 0 ${isLarge} 0 ${point(at(size, inner, from))}Z`;
}

/** Computes the ring's layout. Groups partitions into arcs that are wide enough to see and click. */
function geometry() {
  const size = Math.max(260, Math.round(stage.clientWidth));
  const partitions = model.ring.partitions;
  const arcs = Math.min(partitions, size < 480 ? 64 : 128);
  const isSmall = size < 480;
  const outer = size / 2 - (isSmall ? 17 : 20);
  const inner = outer - (isSmall ? Math.max(30, size * .1) : size * .125);
  return {size, isSmall, arcs, perArc: partitions / arcs, outer, inner, health: inner - 7, nodes: (inner - 14) * (isSmall ? .77 : .74)};
}

/** Returns an arc's [member, partition count] pairs: in preference order for one partition, otherwise by zone. */
function ownersOf(arc, perArc) {
  const ring = model.ring;
  if (perArc === 1) return ring.owners[arc].map(member => [member, 1]);
  const many = new Map();
  for (let partition = arc * perArc; partition < (arc + 1) * perArc; partition++) {
    for (const member of ring.owners[partition]) many.set(member, (many.get(member) ?? 0) + 1);
  }
  return [...many].sort(([one], [other]) => placeOf(one) - placeOf(other));
}

/** Returns whether any partition of the arc is changing owners. */
function isMoving(arc, perArc) {
  for (let partition = arc * perArc; partition < (arc + 1) * perArc; partition++) {
    if (model.ring.nextOwners[partition] !== undefined) return true;
  }
  return false;
}

const placeOf = member => model.order.indexOf(model.ring.members[member].id);

/** Returns [live replicas, all replicas] for the least available partition of an arc. */
function leastAlive(arc, perArc) {
  let least = [Infinity, 1];
  for (let partition = arc * perArc; partition < (arc + 1) * perArc; partition++) {
    const owners = model.ring.owners[partition];
    const alive = owners.filter(member => isUp(model.nodes.get(model.ring.members[member].id))).length;
    if (alive / owners.length < least[0] / least[1]) least = [alive, owners.length];
  }
  return least;
}

/** Redraws the whole ring after a change of the ring, the window size or the set of nodes. */
function drawRing() {
  if (model.ring === null || model.order.length === 0) return;
  const geo = geometry();
  const {size, arcs, perArc, outer, inner} = geo;
  const gap = arcs > 1 ? .55 / (TAU * outer) : 0;
  const own = model.ring.members.map(() => "");
  const textures = model.zones.map(() => "");
  let moving = "";
  for (let arc = 0; arc < arcs; arc++) {
    const from = arc / arcs + gap, to = (arc + 1) / arcs - gap;
    const owners = ownersOf(arc, perArc);
    const all = owners.reduce((sum, [, many]) => sum + many, 0);
    let edge = outer;
    for (const [member, many] of owners) {
      const next = edge - (outer - inner) * many / all;
      const shape = piece(size, next, edge, from, to);
      own[member] += shape;
      const colour = model.palette.get(model.ring.members[member].id);
      if (colour !== undefined) textures[colour.zone] += shape;
      edge = next;
    }
    if (isMoving(arc, perArc)) moving += piece(size, outer + 4, outer + 8, from, to);
  }
  const isFocused = document.activeElement?.id === "ring";
  const layer = (name, ...children) => svg("g", {class: name}, ...children);
  const owned = model.ring.members.map((member, index) =>
    svg("path", {class: `own ${colourClass(member.id)}`, d: own[index], "data-owner": member.id}));
  const health = {
    full: svg("path", {class: "health"}), some: svg("path", {class: "health some"}), few: svg("path", {class: "health few"}),
  };
  const glyphs = new Map();
  const places = placesOfNodes(geo);
  const isCrowded = model.order.length > LABELLED_NODES || (geo.isSmall && model.order.length > 9);
  for (const id of model.order) {
    const [x, y] = places.get(id);
    const shape = svg("path", {class: "shape"}), sign = svg("path", {class: "sign"});
    const label = svg("text", {y: 25}), badge = svg("text", {class: "badge", y: 38});
    const group = svg("g", {"data-node": id, transform: `translate(${point([x, y])})${isCrowded ? " scale(.62)" : ""}`},
      svg("circle", {class: "halo", r: 14}), shape, sign, ...(isCrowded ? [] : [label, badge]));
    glyphs.set(id, {group, shape, sign, label, badge});
  }
  const epoch = svg("text", {class: "epoch", x: size / 2, y: size / 2 + 1});
  const below = svg("text", {class: "faint", x: size / 2, y: size / 2 + 19});
  const marks = layer("marks"), lens = svg("path", {class: "lens"});
  const root = svg("svg", {
    id: "ring", viewBox: `0 0 ${size} ${size}`, role: "slider", tabindex: "0", "aria-label": "Arcs of the ring", "aria-orientation": "horizontal",
    "aria-valuemin": 0, "aria-valuemax": arcs - 1,
    keydown: walkRing, pointermove: pointAt, pointerleave: () => hover(-1), click: choose, focus: drawMarks, blur: drawMarks,
  },
  svg("defs", {}, ...Array.from({length: TEXTURES}, (ignored, index) => texture(index))),
  layer("owned", ...owned),
  layer("texture", ...textures.map((d, zone) => svg("path", {d, fill: `url(#texture-${zone % TEXTURES})`}))),
  svg("path", {class: "moving", d: moving}),
  layer("alive", health.full, health.some, health.few),
  marks, layer("glyphs", ...[...glyphs.values()].map(glyph => glyph.group)), lens, epoch, below);
  drawn = {geo, root, owned, health, glyphs, places, marks, lens, epoch, below};
  stage.replaceChildren(root);
  model.focus = Math.min(model.focus, arcs - 1);
  if (isFocused) root.focus();
  drawConditions();
  drawMarks();
}

/** Positions the nodes inside the ring, grouped by zone. */
function placesOfNodes({size, nodes: radius}) {
  const places = new Map();
  const gaps = model.zones.length > 1 && model.order.length > 4 ? .45 : 0;
  const all = model.order.length + gaps * model.zones.length;
  let turn = 0, zone = -1;
  for (const id of model.order) {
    const of = model.palette.get(id).zone;
    if (zone !== of) turn += gaps;
    zone = of;
    const [x, y] = model.order.length === 1 ? [size / 2, size / 2 + radius * .6] : at(size, radius, (turn + .5 - gaps / 2) / all);
    places.set(id, [x, y - 8]);
    turn++;
  }
  return places;
}

/** Updates node status and replica availability without redrawing the ring. */
function drawConditions() {
  if (drawn === null) return;
  const {geo, owned, health, glyphs} = drawn;
  model.ring.members.forEach((member, index) => {
    const isDown = !isUp(model.nodes.get(member.id));
    set(owned[index], "class", `own ${colourClass(member.id)}${isDown ? " away" : ""}${isChosen(member.id) ? " on" : ""}`);
  });
  // Dim the other nodes only if the selected node owns partitions.
  set(drawn.root, "class", drawn.root.querySelector(".own.on:not([d=''])") ? "dimmed" : null);
  const paths = {full: "", some: "", few: ""};
  for (let arc = 0; arc < geo.arcs; arc++) {
    const [alive, all] = leastAlive(arc, geo.perArc);
    const key = alive === all ? "full" : alive > all / 2 ? "some" : "few";
    const deep = key === "full" ? 2 : key === "some" ? 4 : 6;
    paths[key] += piece(geo.size, geo.health - deep, geo.health, arc / geo.arcs, (arc + 1) / geo.arcs);
  }
  for (const [key, path] of Object.entries(health)) set(path, "d", paths[key]);
  for (const [id, glyph] of glyphs) {
    const node = model.nodes.get(id);
    const {word, sign} = node === undefined ? {word: "", sign: "unheard"} : condition(node);
    set(glyph.group, "class", `glyph ${colourClass(id)}${signClasses(sign)}${isChosen(id) ? " on" : ""}`);
    set(glyph.shape, "d", SIGNS[sign].shape);
    set(glyph.sign, "d", SIGNS[sign].sign);
    setText(glyph.label, truncate(nameOf(id), 11));
    setText(glyph.badge, word === "alive" ? "" : word);
  }
  setText(drawn.epoch, `${model.ring.epoch}`);
  setText(drawn.below, model.head?.change ? "changing" : "epoch");
}

const isChosen = id => model.selection?.kind === "node" && model.selection.id === id;

/** Highlights the active arc or the selected key, and draws lines to its replicas. */
function drawMarks() {
  if (drawn === null) return;
  const {geo, marks, lens, root, places} = drawn;
  const {size, arcs, perArc, outer, inner} = geo;
  const isFocused = document.activeElement === root;
  const chosen = model.selection?.kind === "arc" ? model.selection.index : -1;
  const arc = model.hover >= 0 ? model.hover : isFocused ? model.focus : chosen;
  set(lens, "d", arc < 0 ? "" : piece(size, inner - 1, outer + 1, arc / arcs, (arc + 1) / arcs));
  set(lens, "class", model.hover >= 0 ? "lens" : "lens still");
  const chords = [], spots = [];
  const chord = (turn, id, kind) => {
    const place = places.get(id);
    if (place === undefined) return;
    const bend = at(size, geo.nodes * .95, turn);
    chords.push(svg("path", {class: `chord ${kind}`, d: `M${point(at(size, inner - 2, turn))}Q${point(bend)} ${point(place)}`}));
  };
  const key = model.selection?.kind === "key" ? model.selection.page : undefined;
  if (key !== undefined && model.hover < 0) {
    const turn = (key.slot + .5) / (model.ring.partitions * model.ring.slotsPerPartition);
    key.copies.forEach((copy, place) => chord(turn, copy.id, copy.role !== "owner" ? "next" : place === 0 ? "first" : ""));
    const [tip, left, right] = [at(size, outer + 1, turn), at(size, outer + 16, turn - 7 / (TAU * outer)), at(size, outer + 16, turn + 7 / (TAU * outer))];
    spots.push(svg("path", {class: "spot", d: `M${point(tip)}L${point(left)}L${point(right)}Z`}),
      svg("path", {class: "chord first", d: `M${point(at(size, outer, turn))}L${point(at(size, inner, turn))}`}));
  } else if (arc >= 0) {
    const turn = (arc + .5) / arcs;
    ownersOf(arc, perArc).forEach(([member], place) => chord(turn, model.ring.members[member].id, perArc === 1 && place === 0 ? "first" : ""));
  }
  marks.replaceChildren(...chords, ...spots);
  const focusText = arcText(model.focus);
  set(root, "aria-valuenow", model.focus);
  set(root, "aria-valuetext", focusText.join(" "));
  if (arc >= 0) {
    const [head, rest] = arcText(arc);
    show($("readout"), el("b", {}, head), ` ${rest}`);
  } else {
    show($("readout"), `${plural(model.ring.partitions, "partition")}, each on ${plural(model.ring.replicas, "node")}${new Set(model.ring.members.map(member => member.region)).size > 1 ? " in each region" : ""}. `
      + "Hover over an arc, or use the arrow keys.");
  }
}

/** Describes an arc's partitions and their owners. */
function arcText(arc) {
  const {perArc} = drawn.geo;
  const first = arc * perArc, last = first + perArc - 1;
  const slots = model.ring.slotsPerPartition;
  const owners = ownersOf(arc, perArc).map(([member, many]) => {
    const id = model.ring.members[member].id;
    const node = model.nodes.get(id);
    return nameOf(id) + (isUp(node) ? "" : ` (${node === undefined ? "unknown" : condition(node).word})`) + (perArc === 1 ? "" : ` ${many}`);
  });
  const [alive, all] = leastAlive(arc, perArc);
  return [
    `${perArc === 1 ? "Partition" : "Partitions"} ${range(first, last)},`,
    `slots ${range(first * slots, (last + 1) * slots - 1)}: ${owners.join(", ")}${alive < all ? `; ${alive} of ${all} replicas alive` : ""}`,
  ];
}

function hover(arc) {
  if (model.hover !== arc) {
    model.hover = arc;
    drawMarks();
  }
}

function arcAt(event) {
  const box = drawn.root.getBoundingClientRect();
  const scale = drawn.geo.size / box.width;
  const x = (event.clientX - box.left) * scale - drawn.geo.size / 2, y = (event.clientY - box.top) * scale - drawn.geo.size / 2;
  const radius = Math.hypot(x, y);
  if (radius < drawn.geo.inner - 12 || radius > drawn.geo.outer + 14) return -1;
  const turn = (Math.atan2(y, x) / TAU + 1.25) % 1;
  return Math.floor(turn * drawn.geo.arcs);
}

const pointAt = event => hover(arcAt(event));

function choose(event) {
  const id = event.target.closest("[data-node]")?.getAttribute("data-node");
  const arc = arcAt(event);
  if (id) select({kind: "node", id});
  else if (arc >= 0) {
    model.focus = arc;
    select({kind: "arc", index: arc});
  } else select(null);
}

function walkRing(event) {
  const {arcs} = drawn.geo;
  const steps = {ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1, PageUp: 8, PageDown: -8, Home: -model.focus, End: arcs - 1 - model.focus};
  if (event.key === "Enter" || event.key === " ") select({kind: "arc", index: model.focus});
  else if (steps[event.key] === undefined) return;
  else model.focus = (model.focus + steps[event.key] + arcs) % arcs;
  event.preventDefault();
  model.hover = -1;
  drawMarks();
}

// ---- the list of nodes

const rows = new Map(); // by id
$("heads").append(...METRICS.map(({label}) => el("span", {}, label)));

function row(id) {
  const parts = {
    sign: el("span"), name: el("span", {class: "name"}), sub: el("span", {class: "sub"}),
    values: METRICS.map(() => el("span", {class: "value"})), progress: el("progress", {max: 1, hidden: true}),
  };
  parts.who = el("button", {type: "button", class: "who", "aria-pressed": "false", click: () => toggleNode(id)},
    parts.sign, el("span", {class: "names"}, parts.name, parts.sub));
  parts.line = el("li", {"data-id": id, pointerenter: () => pointAtNode(id), pointerleave: () => pointAtNode(null)}, parts.who,
    ...METRICS.map(({label}, index) => el("div", {class: "metric"}, el("span", {class: "label"}, label), parts.values[index])), parts.progress);
  return parts;
}

function toggleNode(id) {
  select(isChosen(id) ? null : {kind: "node", id});
  $("details").scrollIntoView({block: "nearest"});
}

function drawNodes() {
  const list = $("nodes");
  for (const [id, parts] of rows) {
    if (!model.nodes.has(id)) {
      parts.line.remove();
      rows.delete(id);
    }
  }
  if (!model.nodes.has(model.roving)) model.roving = model.order[0] ?? null;
  model.order.forEach((id, place) => {
    if (!rows.has(id)) rows.set(id, row(id));
    const {line} = rows.get(id);
    if (list.children[place] !== line) list.insertBefore(line, list.children[place] ?? null);
    drawNode(id);
  });
}

function drawNode(id) {
  const node = model.nodes.get(id), parts = rows.get(id);
  const {word, tone} = condition(node);
  const isHere = id === model.head.self;
  show(parts.sign, nodeIcon(id));
  show(parts.name, node.name, isHere ? el("span", {class: "here"}, "this node") : null);
  set(parts.name, "title", node.name);
  show(parts.sub, el("b", {class: tone}, word), ` · ${model.palette.get(id).label}`);
  set(parts.who, "tabindex", id === model.roving ? 0 : -1);
  set(parts.who, "aria-pressed", String(isChosen(id)));
  const isQuiet = !isUp(node);
  set(parts.line, "class", isQuiet ? "quiet" : null);
  METRICS.forEach(({of, format}, index) => setText(parts.values[index], isQuiet || of(node) === undefined ? "–" : format(of(node))));
  const catchUp = node.catchUp;
  const isBehind = catchUp !== undefined && catchUp.partitionsDone !== catchUp.partitions;
  set(parts.progress, "hidden", !isBehind);
  if (isBehind) {
    set(parts.progress, "aria-label", `${node.name} has received ${catchUp.partitionsDone ?? 0} of ${catchUp.partitions} partitions`);
    parts.progress.value = (catchUp.partitionsDone ?? 0) / catchUp.partitions;
  }
}

/** Draws the charts, in which the node under the pointer stands out. */
function drawPlots() {
  if (model.head === null) return;
  model.chartsAt = model.head.at;
  drawCharts(model.events, new Map([...model.nodes.values()].filter(node => node.role !== "none")
    .map(({id, name, zone}) => [name, {zone, classes: colourClass(id) + (model.nodes.has(model.pointed) && model.pointed !== id ? " dim" : "")}])));
}

function pointAtNode(id) {
  model.pointed = id;
  drawPlots();
}

$("nodes").addEventListener("keydown", event => {
  const place = model.order.indexOf(event.target.closest("li")?.getAttribute("data-id"));
  const next = {ArrowDown: place + 1, ArrowUp: place - 1, Home: 0, End: model.order.length - 1}[event.key];
  if (place < 0 || next === undefined || model.order[next] === undefined) return;
  event.preventDefault();
  rove(model.order[next]);
  rows.get(model.roving).who.focus();
});

$("nodes").addEventListener("focusin", event => {
  const id = event.target.closest("li")?.getAttribute("data-id");
  if (id) rove(id);
});

/** Moves the roving tabindex, so that only one node is in the tab order. */
function rove(id) {
  for (const [other, parts] of rows) set(parts.who, "tabindex", other === id ? 0 : -1);
  model.roving = id;
}

// ---- details

let previousFocus = null;

function select(selection) {
  if (selection !== null && model.selection === null) previousFocus = document.activeElement;
  const closesKey = model.selection?.kind === "key" && selection?.kind !== "key";
  model.selection = selection;
  if (closesKey) goToKey();
  drawDetails();
  drawConditions();
  drawMarks();
  for (const [id, parts] of rows) set(parts.who, "aria-pressed", String(isChosen(id)));
}

function unselect() {
  const wasInside = $("details").contains(document.activeElement);
  select(null);
  if (wasInside || document.activeElement === document.body) {
    (previousFocus?.isConnected ? previousFocus : $("lookup-key")).focus();
  }
}

$("details-close").addEventListener("click", unselect);
document.addEventListener("keydown", event => {
  if (event.key === "Escape" && model.selection !== null && !$("cluster-view").hidden) unselect();
});

function drawDetails() {
  const selection = model.selection;
  set($("details"), "hidden", selection === null);
  if (selection === null || model.head === null) return;
  switch (selection.kind) {
    case "node": return drawNodeDetails(selection.id);
    case "arc": return drawArcDetails(selection.index);
    case "key":
      setText($("details-title"), `Key ${selection.name}`);
      return show($("details-body"), ...keyDetails(selection, nodeIcon));
  }
}

function drawNodeDetails(id) {
  const node = model.nodes.get(id);
  if (node === undefined) {
    setText($("details-title"), `Node ${nameOf(id)}`);
    show($("details-body"), el("p", {}, "This node is no longer known."));
    return;
  }
  setText($("details-title"), `Node ${node.name}`);
  const {word, tone} = condition(node);
  const catchUp = node.catchUp;
  show($("details-body"), pairs([
    ["State", el("b", {class: tone}, node.role === "member" || node.role === "none" || node.role === word ? word : `${word}, ${node.role}`)],
    ["Zone", node.zone], ["Region", node.region], ["Address", node.address], ["HTTP", node.http || undefined],
    ["Partitions", `${number.format(node.partitions)}, ${percent(node.share)} of all replicas; weight ${node.weight}`],
    ["Transferred", catchUp && `${number.format(catchUp.partitionsDone ?? 0)} of ${plural(catchUp.partitions, "partition")}${catchUp.lastError ? `; last failure: ${catchUp.lastError}` : ""}`],
    ["Requests", node.requestsPerSecond === undefined ? undefined : `${number.format(node.requestsPerSecond)} per second, p99 ${duration(node.p99Seconds)}`],
    ["Stored", node.storedBytes === undefined ? undefined : bytes(node.storedBytes)],
    ["Hints", node.hints === undefined ? undefined : `${number.format(node.hints)} stored for other nodes; ${number.format(model.head.hints.targets.find(target => target.id === id)?.hints ?? 0)} queued for it on ${model.head.node}`],
    ["Ring voter", node.votes ? "yes" : "no"], ["Ring epoch", node.epoch === undefined ? undefined : `${node.epoch}`], ["Release", node.release], ["Id", node.id],
  ]));
}

function drawArcDetails(index) {
  if (drawn === null || index >= drawn.geo.arcs) return select(null);
  const {perArc} = drawn.geo;
  const slots = model.ring.slotsPerPartition;
  const [head] = arcText(index);
  setText($("details-title"), head.replace(",", ""));
  const lines = [];
  for (let partition = index * perArc; partition < (index + 1) * perArc; partition++) {
    const next = model.ring.nextOwners[partition];
    lines.push(el("tr", {}, el("th", {scope: "row"}, `${partition}`), el("td", {}, range(partition * slots, (partition + 1) * slots - 1)),
      el("td", {}, memberNames(model.ring.owners[partition])), el("td", {}, next === undefined ? "–" : memberNames(next))));
  }
  show($("details-body"), el("div", {class: "scroll", tabindex: "0", role: "region", "aria-label": "Partitions of this arc"}, el("table", {},
    el("thead", {}, el("tr", {}, ...["Partition", "Slots", "Owners", "Next owners"].map(head => el("th", {scope: "col"}, head)))), el("tbody", {}, ...lines))));
}

const memberNames = places => places.map(place => {
  const {id} = model.ring.members[place];
  const node = model.nodes.get(id);
  return isUp(node) ? nameOf(id) : `${nameOf(id)} (${node === undefined ? "unknown" : condition(node).word})`;
}).join(", ");

// ---- keys

$("lookup").addEventListener("submit", event => {
  event.preventDefault();
  find($("lookup-cache").value, $("lookup-key").value);
});

function find(cache, key) {
  remember(cache, key);
  goToKey(hrefOf(cache, key));
}

function onKey(key, isNew) {
  if (key === null) {
    // The URL has already changed, and another selection may have replaced the key.
    if (model.selection?.kind !== "key") return;
    model.selection = null;
    return select(null);
  }
  const isFirstAnswer = model.selection?.page === undefined && model.selection?.error === undefined;
  select({kind: "key", ...key});
  if (isNew) $("details").focus({preventScroll: true});
  if (isNew || isFirstAnswer) $("details").scrollIntoView({block: "nearest"});
}

function remember(cache, key) {
  model.keys = [{cache, key}, ...model.keys.filter(one => one.cache !== cache || one.key !== key)].slice(0, RECENT_KEYS);
  $("recent").hidden = false;
  $("recent").replaceChildren(...model.keys.map(one => el("li", {}, el("button", {type: "button", class: "quiet", title: `${one.cache} / ${one.key}`,
    click: () => {
      $("lookup-cache").value = one.cache;
      $("lookup-key").value = one.key;
      find(one.cache, one.key);
    }}, one.key))));
}

// ---- figures, zones, self-healing, table, log

function drawFigures() {
  const head = model.head;
  const nodes = [...model.nodes.values()];
  const members = nodes.filter(node => node.role !== "none");
  const alive = members.filter(isUp);
  figure("nodes", `${alive.length} of ${members.length}`, alive.length < members.length ? "bad" : "");
  figure("requests", count(alive.reduce((sum, node) => sum + (node.requestsPerSecond ?? 0), 0)));
  figure("p99", duration(Math.max(0, ...alive.map(node => node.p99Seconds ?? 0))));
  const errors = alive.reduce((sum, node) => sum + (node.vitals?.errorsPerSecond ?? 0), 0);
  figure("errors", alive.some(node => node.vitals) ? count(errors) : "–", errors > 0 ? "bad" : "");
  const hints = alive.reduce((sum, node) => sum + (node.hints ?? 0), 0);
  figure("hints", count(hints), hints > 0 ? "warn" : "");
  figure("epoch", `${head.epoch}`);
  figure("replication", head.replication, {complete: "", unavailable: "bad"}[head.replication] ?? "warn");
  setText($("cluster"), head.cluster);
  setText($("seen-by"), `as seen by ${head.node}`);
  const title = `${head.cluster} · Murmur`;
  if (document.title !== title) document.title = title;
  if (model.link === "lost") figure("in-zone", "");
  drawChange(head);
  drawAttention();
  drawWelcome(members);
  const caches = $("lookup-cache");
  const names = head.caches.map(cache => cache.name);
  if ([...caches.options].map(option => option.value).join("\n") !== names.join("\n")) {
    const chosen = names.indexOf(caches.value);
    show(caches, ...names.map(name => el("option", {value: name}, name)));
    caches.selectedIndex = Math.max(0, chosen);
  }
}

/** Shows a figure, or a dash while the page is disconnected. */
function figure(name, text, tone = "") {
  const isKnown = model.link !== "lost";
  setText($(`figure-${name}`), isKnown ? text : "–");
  set($(`figure-${name}`), "class", isKnown && tone || null);
}

/** Says how to connect while the cluster has neither data nor requests. */
function drawWelcome(members) {
  const isUnused = members.length > 0 && members.every(node => node.storedBytes === 0 && node.requestsPerSecond === 0);
  const self = model.nodes.get(model.head.self);
  set($("welcome"), "hidden", !isUnused || self === undefined);
  if (self === undefined) return;
  const code = text => el("code", {}, text);
  show($("welcome-ways"), pairs([
    ["Command line", code(`murmur put greeting hello --node ${self.address}`)],
    ["Redis clients", self.resp ? code(`redis://${self.resp}`) : undefined],
    ["Java", code(`MurmurClient.builder().seed("${self.address}").build()`)],
  ]));
}

/** Says whether anything needs attention, and what to do. */
function drawAttention() {
  const problems = model.link !== "lost" ? model.head.problems
    : [{critical: true, description: `This page has lost its connection to ${model.head.node}`, advice: "The figures are out of date. Open the dashboard of another node."}];
  const withCode = text => text.split("`").map((part, index) => index % 2 === 0 ? part : el("code", {}, part));
  const latest = model.events.findLast(event => FAILURE.test(event.description));
  set($("attention"), "data-tone", problems.some(problem => problem.critical) ? "bad" : problems.length > 0 ? "warn" : "good");
  if (problems.length === 0) {
    show($("attention"), el("p", {}, el("strong", {}, "Nothing needs attention"), latest && el("span", {}, ` Earlier, ${latest.description.replace(FAILURE, " was $1")} at ${clockTime(latest.at)}.`)));
  } else {
    show($("attention"), el("p", {}, el("strong", {}, `${plural(problems.length, "problem needs", "problems need")} attention`)),
      el("ul", {}, ...problems.map(({critical, description, advice}) => el("li", {}, el("b", {class: critical && "bad"}, `${description}.`), " ", el("span", {}, ...withCode(advice))))));
  }
}

function drawChange(head) {
  const change = head.change;
  set($("change"), "hidden", !change);
  if (!change) return;
  const behind = [...model.nodes.values()].filter(node => node.catchUp);
  const total = behind.reduce((sum, node) => sum + node.catchUp.partitions, 0);
  const done = behind.reduce((sum, node) => sum + (node.catchUp.partitionsDone ?? 0), 0);
  setText($("change-what"), change.description);
  setText($("change-how"), `${number.format(done)} of ${plural(total, "partition")} transferred${change.pending.length > 0 ? `; waiting for: ${change.pending.join(", ")}` : ""}`);
  $("change-progress").value = total === 0 ? 0 : done / total;
}

function drawZones() {
  show($("zones"), ...model.zones.map((zone, index) => {
    const ids = model.order.filter(id => model.palette.get(id).zone === index);
    const alive = ids.filter(id => isUp(model.nodes.get(id))).length;
    const shades = Math.min(ids.length, 4);
    return el("li", {}, svg("svg", {class: "swatch wide", viewBox: "0 0 30 15", "aria-hidden": "true"},
      ...Array.from({length: shades}, (ignored, shade) => svg("rect", {class: `own z${index % 6} s${shade}`, x: 30 / shades * shade, width: 30 / shades, height: 15})),
      svg("rect", {width: 30, height: 15, fill: `url(#texture-${index % TEXTURES})`})), `${zone}, ${alive} of ${ids.length} alive`);
  }));
}

function drawSelfHealing() {
  const {antiEntropy, hints} = model.head;
  const entries = [
    ["Repairs in progress", number.format(antiEntropy.roundsInFlight)],
    ["Bootstrapping", plural(antiEntropy.catchUps, "partition")],
    ["Rebuilding", plural(antiEntropy.rebuilds, "partition")],
    ["Serving other nodes", plural(antiEntropy.serving, "request")],
    ["Compared", `${plural(antiEntropy.sinceStart.partitionsCompleted, "partition")}, ${number.format(antiEntropy.sinceStart.partitionsDiffering)} differed, ${number.format(antiEntropy.sinceStart.partitionsIncomplete)} incomplete`],
    ["Repaired", plural(antiEntropy.sinceStart.keysRepairedByRounds, "key")],
    ["Least recently repaired", antiEntropy.leastRecentlyRepaired ? `partition ${antiEntropy.leastRecentlyRepaired.partition}, ${duration(antiEntropy.leastRecentlyRepaired.ageSeconds)}` : "–"],
    ["Pending hints", `${number.format(hints.hints)}, ${bytes(hints.bytes)}`],
    ...hints.targets.map(target => [`Hints for ${target.name}`, `${number.format(target.hints)}${target.delivering ? `, delivering at ${bytes(target.bytesPerSecond)}/s` : target.alive ? "" : ", node is down"}`]),
    ["Awaiting repair", plural(hints.partitionsToRepair.length, "partition")],
  ];
  show($("healing"), ...entries.flatMap(([term, value]) => [el("dt", {}, term), el("dd", {}, value)]));
}

function drawCaches() {
  const ratio = part => part === undefined ? "–" : percent(part);
  const full = cache => Math.max(cache.bytes / (cache.maxBytes ?? Infinity), cache.bytes / (cache.nodeMaxBytes ?? Infinity),
    cache.entries / (cache.maxEntries ?? Infinity));
  show($("caches"), ...model.head.caches.map(cache => {
    const reads = cache.hits + cache.misses;
    const figures = [count(reads), reads === 0 ? "–" : percent(cache.hits / reads), `${ratio(cache.hitRatioWithHalf)}, ${ratio(cache.hitRatioWithTwice)}`,
      "bytes" in cache ? percent(full(cache)) : "–", "bytes" in cache ? count(cache.evicted) : "–", cache.evictedAgeSeconds ? duration(cache.evictedAgeSeconds) : "–"];
    return el("tr", {}, el("th", {scope: "row"}, cache.name), ...figures.map(figure => el("td", {}, figure)));
  }));
}

/** Draws the partition table, merging adjacent partitions that have the same owners. */
function drawTable() {
  if (!$("table").open || model.ring === null) return;
  const {owners, nextOwners, partitions, slotsPerPartition: slots} = model.ring;
  const same = (one, other) => String(owners[one]) === String(owners[other]) && String(nextOwners[one]) === String(nextOwners[other]);
  const lines = [];
  for (let first = 0, next; first < partitions; first = next) {
    next = first + 1;
    while (next < partitions && same(first, next)) next++;
    const [alive, all] = leastAlive(first, 1);
    lines.push(el("tr", {}, el("th", {scope: "row"}, range(first, next - 1)), el("td", {}, range(first * slots, next * slots - 1)), el("td", {}, memberNames(owners[first])),
      el("td", {}, nextOwners[first] === undefined ? "–" : memberNames(nextOwners[first])), el("td", {}, `${alive} of ${all}`)));
  }
  show($("table-body"), ...lines);
}

$("table").addEventListener("toggle", drawTable);

function log(text) {
  model.notes = [...model.notes, {at: Date.now() + model.clockOffset, description: text}].slice(-MAX_NOTES);
  drawLog();
}

function drawLog() {
  const events = [...model.events, ...model.notes].sort((one, other) => one.at - other.at).reverse();
  set($("log-empty"), "hidden", events.length > 0);
  show($("log"), ...events.map(({at, description: text, seenBy}) => {
    const isFailure = FAILURE.test(text);
    return el("li", {}, el("time", {datetime: new Date(at).toISOString()}, clockTime(at)),
      isFailure ? el("span", {}, el("b", {class: "bad"}, text), el("span", {class: "faint"}, ` seen by ${seenBy}`)) : el("span", {}, text));
  }));
}

// ---- event handlers

function onRing(ring) {
  model.ring = ring;
  drawn = null;
  if (model.head !== null) drawAll();
}

function onState(state) {
  // A node that returns may know a part of the past that this page has missed.
  if (state.full || state.nodes.some(node => isUp(node) && !isUp(model.nodes.get(node.id)))) model.historyDueAt = 0;
  if (state.full) model.nodes = new Map();
  for (const id of state.removed ?? []) model.nodes.delete(id);
  for (const node of state.nodes) model.nodes.set(node.id, node);
  const previous = model.head;
  model.head = state;
  model.clockOffset = state.at - Date.now();
  record(state.at, [...model.nodes.values()].filter(node => node.state === "alive" && node.role !== "none"));
  if (state.events) {
    model.events = state.events;
    drawLog();
  }
  const isSame = !state.full && state.nodes.length === 0 && (state.removed ?? []).length === 0;
  const places = [...model.nodes.values()].map(node => [node.id, node.name, node.zone, node.region].join("\n")).sort().join("\n");
  if (places !== onState.places) {
    onState.places = places;
    drawn = null;
  }
  if (drawn === null || !isSame || previous.problems[0]?.cause !== state.problems[0]?.cause || previous.epoch !== state.epoch || Boolean(previous.change) !== Boolean(state.change)) drawAll();
  else {
    drawFigures();
    drawSelfHealing();
    drawCaches();
  }
  if (state.full || Math.abs(state.at - model.chartsAt) >= CHART_MILLIS) drawPlots();
  if (Date.now() >= model.historyDueAt) updateHistory();
  if (Date.now() >= model.readsDueAt && !document.hidden) updateReads();
}

/** Shows the share of the recent reads that stayed in their zone, or a dash if there were none or it is unknown. */
async function updateReads() {
  model.readsDueAt = Infinity;
  const share = await fetchJson("inspect/reads").then(page => page.shareInZone, () => null);
  figure("in-zone", share === null ? "–" : percent(share));
  model.readsDueAt = Date.now() + READS_MILLIS;
}

/** Loads the past. Retries with backoff, because overloaded nodes answer too late. */
async function updateHistory() {
  model.historyDueAt = Infinity;
  if (!await loadHistory()) {
    model.historyDueAt = Date.now() + model.historyDelay;
    model.historyDelay = Math.min(2 * model.historyDelay, MAX_RETRY_MILLIS);
  }
  drawPlots();
}

function drawAll() {
  arrange();
  if (drawn === null) drawRing();
  else {
    drawConditions();
    drawMarks();
  }
  drawFigures();
  drawNodes();
  drawZones();
  drawSelfHealing();
  drawCaches();
  drawTable();
  drawDetails();
}

// ---- connection: reconnects automatically, and greys out stale data meanwhile

let source = null;
let triedAt = 0;

function connect() {
  triedAt = Date.now();
  source?.close();
  source = new EventSource("events");
  const on = (name, handler) => source.addEventListener(name, event => {
    model.lastEventAt = Date.now();
    handler(JSON.parse(event.data));
    setConnectionState("live");
  });
  on("ring", onRing);
  on("state", onState);
  source.addEventListener("error", () => {
    // EventSource reconnects automatically, unless the node returned an HTTP error.
    setConnectionState("lost", "Disconnected");
  });
}

function setConnectionState(link, what = "") {
  if (link === "lost" && model.link === "opening" && model.lastEventAt === 0) {
    setText($("link-text"), "The node is not responding; reconnecting");
    return;
  }
  if (model.link === link) return;
  if (link === "lost") log(`${what}: ${model.head?.node ?? "the node"}`);
  if (link === "live" && model.link === "lost") log("Reconnected");
  model.link = link;
  document.body.dataset.link = link;
  if (model.head !== null) drawFigures();
  setText($("link-text"), link === "live" ? "Live" : `${what} since ${clockTime(model.lastEventAt)}; reconnecting`);
}

setInterval(() => {
  const now = Date.now();
  if (now - model.lastEventAt <= SILENCE_MILLIS || now - triedAt <= SILENCE_MILLIS) return;
  setConnectionState("lost", "No updates");
  // EventSource neither detects a silently broken connection nor retries after an HTTP error.
  connect();
}, 1000);

// ---- colours

function colours(choice) {
  const root = document.documentElement;
  if (choice === "auto") delete root.dataset.theme;
  else root.dataset.theme = choice;
  setText($("theme"), `Theme: ${choice}`);
}

function savedTheme() {
  try {
    return localStorage.getItem("colours") ?? "auto";
  } catch {
    return "auto";
  }
}

$("theme").addEventListener("click", () => {
  const next = {auto: "light", light: "dark", dark: "auto"}[document.documentElement.dataset.theme ?? "auto"];
  colours(next);
  try {
    localStorage.setItem("colours", next);
  } catch {
    // Without local storage, the choice lasts until the page is reloaded.
  }
});

colours(["light", "dark"].includes(savedTheme()) ? savedTheme() : "auto");

let width = 0;
new ResizeObserver(() => {
  // Defer to the next frame, because drawing changes the observed size.
  requestAnimationFrame(() => {
    if (stage.clientWidth > 0 && stage.clientWidth !== width && model.ring !== null) {
      width = stage.clientWidth;
      drawRing();
      if (model.selection?.kind === "arc") select(null);
    }
  });
}).observe(stage);
document.addEventListener("visibilitychange", drawPlots);
watchKey(false, onKey);
connect();
