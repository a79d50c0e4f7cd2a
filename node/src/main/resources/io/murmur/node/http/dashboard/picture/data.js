// Renders the Data view: hot keys, space, slow requests and queues of the whole cluster. Polls only while it is visible.

import {$, bytes, clockTime, count, duration, el, fetchJson, number, percent, plural, set, setText, show, svg} from "./common.js";
import {goToKey, keyDetails, place, watchKey} from "./key.js";

const POLL_MILLIS = 2_000;

// ---- cells

/** Formats a value that the node omits if it is unknown. */
const optional = (value, format) => value === undefined || value === null ? "–" : format(value);
const rate = value => value === 0 || value >= 9.95 ? count(value) : value < .05 ? "< 0.1" : value.toFixed(1);
const millis = value => value > 0 ? duration(value / 1e3) : "0 s";
const faint = text => el("span", {class: "faint"}, text);
const hidden = () => el("i", {class: "faint", title: "Names need the read permission"}, "hidden");
const note = (...parts) => {
  const text = [...new Set(parts)].filter(Boolean).join(" · ");
  return el("small", {title: text}, text);
};

/** Returns a key's name as a link to its details. */
function keyLink(line) {
  if (line.hidden) return hidden();
  const name = line.key === "" ? '""' : line.key;
  if (line.href === undefined) return name;
  return el("a", {class: "key", href: `#data${line.href}`, title: name, "aria-current": isSelected(`#data${line.href}`) && "true"}, name);
}

const keyInCache = line => [keyLink(line), " ", faint(line.cache)];

/** Draws a bar of the given fractions, side by side. */
function bar(fractions, className = "bar") {
  let x = 0;
  return svg("svg", {class: className, viewBox: "0 0 100 6", preserveAspectRatio: "none", "aria-hidden": "true"},
    ...fractions.map((fraction, index) => {
      const width = 100 * Math.max(0, fraction);
      x += width;
      return svg("rect", {class: fractions.length > 1 && `part${index}`, x: (x - width).toFixed(1), width: width.toFixed(1), height: 6});
    }));
}

const meter = fraction => el("div", {class: "meter"}, bar([fraction]), el("span", {}, percent(fraction)));

const PHASES = [["queueMicros", "queueing"], ["conflictMicros", "conflicts"], ["diskMicros", "disk"], ["replicaMicros", "replicas"], ["otherMicros", "other"]];

/** Names the phase in which a request spent most of its time, and draws all phases. */
function cause(request) {
  const total = Math.max(1, PHASES.reduce((sum, [field]) => sum + request[field], 0));
  const [longest, label] = PHASES.reduce((one, other) => request[other[0]] > request[one[0]] ? other : one);
  const title = PHASES.map(([field, name]) => `${name}: ${duration(request[field] / 1e6)}`).join("\n");
  return el("div", {title}, `${label} `, faint(`${Math.round(100 * request[longest] / total)} %`),
    bar(PHASES.map(([field]) => request[field] / total), "bar parts"));
}

// ---- the questions
// A list shows `rows` elements of the response's array `field`. Without any, it shows the text `empty`, or is hidden.
// A column is [heading, function that returns the cell's content, optional CSS class].

const measured = page => [
  page.coverage < 1 && `only ${Math.floor(100 * page.coverage)} % of the data is scanned`,
  page.ageMillis >= 1000 && `measured ${millis(page.ageMillis)} ago`,
].filter(Boolean).join(", ");

const slowColumns = heading => [
  [heading, line => [
    el("b", {}, line.command), " ", line.hidden || line.key !== undefined ? keyLink(line) : null,
    note(clockTime(line.at), `node ${line.node}`, line.protocol, line.client.user, line.client.name, line.client.address)]],
  ["Time", line => duration(line.micros / 1e6)],
  ["Spent mostly on", cause, "wide"],
];

const QUESTIONS = [
  {
    id: "hot", path: "inspect/hot-keys",
    summary: page => `${rate(page.requestsPerSecond)} requests/s in the last ${number.format(page.windowSeconds)} s`,
    lists: [
      {field: "keys", rows: 8, empty: "No key is in frequent use.", columns: [
        ["Busiest keys", keyInCache],
        ["Reads/s", line => rate(line.readsPerSecond)],
        ["Writes/s", line => rate(line.writesPerSecond)],
        ["Share of requests", line => meter(line.share), "wide"],
      ]},
      {field: "contended", rows: 3, columns: [
        ["Contended keys", keyInCache],
        ["Conflicts/s", line => rate(line.conflictsPerSecond)],
      ]},
    ],
  },
  {
    id: "space", path: "inspect/space", summary: measured,
    lists: [
      {field: "caches", rows: 3, empty: "No cache has been measured yet.", columns: [
        ["Caches", line => line.coverage < 1 ? [line.cache, " ", faint("incomplete")] : line.cache],
        ["Limit", line => optional(line.clusterMaxBytes, bytes)],
        ["Keys", line => count(line.keys)],
        ["Size", line => bytes(line.bytes)],
      ]},
      {field: "largest", rows: 4, columns: [
        ["Largest keys", keyInCache],
        ["Type", line => line.type],
        ["Elements", line => optional(line.elements, count)],
        ["Size", line => bytes(line.bytes)],
      ]},
      {field: "prefixes", rows: 3, columns: [
        ["Largest prefixes", line => [line.hidden ? hidden() : `${line.prefix}*`, " ", faint(line.cache)]],
        ["Keys", line => count(line.keys)],
        ["Size", line => bytes(line.bytes)],
      ]},
    ],
  },
  {
    id: "slow", path: "requests/slow",
    summary: page => page.thresholdMillis === undefined ? `the slow log is disabled on ${page.nodes.join(", ")}`
      : `requests of at least ${number.format(page.thresholdMillis)} ms`,
    lists: [
      {field: "slowestFirst", rows: 3, empty: "No request has been slow in the last hour.", columns: slowColumns("Slowest of the last hour")},
      {field: "commands", rows: 3, columns: [
        ["Slow in the last hour, by command", line => el("b", {}, line.command)],
        ["Requests", line => count(line.count)],
        ["Total", line => duration(line.totalMicros / 1e6)],
        ["Slowest", line => duration(line.maxMicros / 1e6)],
      ]},
      {field: "latestFirst", rows: 3, columns: slowColumns("Latest slow requests")},
    ],
  },
  {
    id: "queues", path: "inspect/queues", summary: measured,
    lists: [
      {field: "queues", rows: 5, empty: "There are no streams, change-feed consumers or lists.", columns: [
        ["Queues", line => line.kind === "feed"
          ? [line.cache, note("change feed", line.group && `group ${line.group}`)]
          : [keyLink(line), note(line.cache, line.kind, line.group && `group ${line.group}`)]],
        ["Length", line => optional(line.length, count)],
        ["Lag", line => optional(line.lag, lag => el("b", {class: lag > 0 && "warn"}, count(lag)))],
        ["Pending", line => optional(line.pending, count)],
        ["Oldest", line => optional(line.oldestAgeMillis, age => line.kind === "list" && age > 0 ? `≥ ${millis(age)}` : millis(age))],
      ]},
      {field: "locks", rows: 2, columns: [
        ["Held locks", line => [keyLink(line), " ", faint(line.kind), note(...line.holders)]],
        ["Holders", line => count(line.holderCount)],
        ["Waiters", line => optional(line.waiters, count)],
        ["Held for", line => optional(line.heldMillis, millis)],
      ]},
    ],
  },
];

// ---- lists

/** Creates a table in a card, and returns the function that updates it from a response. */
function createList(card, {field, rows, empty, columns}) {
  const body = el("tbody");
  const table = el("table", {"data-list": field, hidden: true},
    el("thead", {}, el("tr", {}, ...columns.map(([heading, , style]) => el("th", {scope: "col", class: style}, heading)))), body);
  const none = el("p", {class: "empty", hidden: true}, empty);
  const more = el("button", {type: "button", class: "quiet more", hidden: true, click: () => {
    isExpanded = !isExpanded;
    draw();
  }});
  card.append(table, none, more);
  let lines = [], isExpanded = false, rowsById = new Map();

  // A line keeps its row, so that a refresh neither takes the keyboard focus nor interrupts a click.
  function draw() {
    const focused = document.activeElement;
    const previous = rowsById;
    rowsById = new Map();
    (isExpanded ? lines : lines.slice(0, rows)).forEach((line, position) => {
      let id = JSON.stringify([line.cache, line.href, line.prefix, line.group, line.node, line.id]);
      if (rowsById.has(id)) id += position;
      const row = previous.get(id) ?? el("tr", {}, ...columns.map(([, , style], index) => index === 0 ? el("th", {scope: "row"}) : el("td", {class: style})));
      rowsById.set(id, row);
      // String() keeps a missing field visible, where show() would drop it.
      columns.forEach(([, content], index) => show(row.children[index], ...[content(line)].flat().map(part => part === undefined ? String(part) : part)));
      if (body.children[position] !== row) body.insertBefore(row, body.children[position] ?? null);
    });
    while (body.children.length > rowsById.size) body.lastElementChild.remove();
    if (focused !== document.activeElement && focused.isConnected) focused.focus({preventScroll: true});
    set(table, "hidden", lines.length === 0);
    set(none, "hidden", lines.length > 0 || empty === undefined);
    set(more, "hidden", lines.length <= rows);
    setText(more, isExpanded ? "Show fewer" : `Show ${lines.length - rows} more`);
  }

  return page => {
    const selection = getSelection();
    if (!selection.isCollapsed && table.contains(selection.anchorNode)) return; // the user is copying text
    lines = page[field];
    const isComplete = page.missing.length === 0 && !(page.coverage < 1);
    setText(none, isComplete ? empty ?? "" : "None so far, but the answers are incomplete.");
    draw();
  };
}

// ---- polling

let isPaused = false;
const isPolling = () => !isPaused && !document.hidden && !$("data-view").hidden;

/** Creates a question's lists, and returns its state. */
function createCard(question) {
  const element = $(question.id);
  return {...question, element, updates: question.lists.map(list => createList(element, list)), page: null, isBusy: false};
}

const cards = QUESTIONS.map(createCard);

async function refresh(card) {
  if (card.isBusy) return;
  card.isBusy = true;
  let problem = "";
  try {
    card.page = await fetchJson(card.path);
    if (card.page.nodes.length === 0) problem = "Not up to date: no node has answered";
  } catch (error) {
    problem = `Not up to date: ${error.message}`;
  }
  card.isBusy = false;
  if (isPaused) return;
  set(card.element.querySelector(".problem"), "hidden", problem === "");
  setText(card.element.querySelector(".problem"), problem);
  if (problem === "") {
    setText(card.element.querySelector(".summary"), card.summary(card.page));
    card.updates.forEach(update => update(card.page));
  }
  drawStatus();
}

function drawStatus() {
  const pages = cards.map(card => card.page).filter(page => page !== null);
  if (pages.length === 0) return;
  const missing = new Map(pages.flatMap(page => page.missing).map(({node, reason}) => [node, reason]));
  const answered = new Set(pages.flatMap(page => page.nodes).filter(node => !missing.has(node)));
  const at = Math.max(...pages.map(page => Date.parse(page.at)));
  setText($("data-status"), `${isPaused ? "Paused. " : ""}Answers of ${answered.size} of ${plural(answered.size + missing.size, "node")} at ${clockTime(at)}. Click a key for its details.`);
  const reasons = [...new Set(missing.values())].map(reason => `${[...missing.keys()].filter(node => missing.get(node) === reason).join(", ")} (${reason})`);
  set($("data-missing"), "hidden", missing.size === 0);
  setText($("data-missing"), `These lists lack the answers of ${reasons.join("; ")}.`);
}

function poll() {
  if (isPolling()) cards.forEach(refresh);
}

$("data-pause").addEventListener("click", () => {
  isPaused = !isPaused;
  setText($("data-pause"), isPaused ? "Resume" : "Pause");
  drawStatus();
  poll();
});

// ---- the selected key

let selected = null; // see watchKey
let opener = null; // the link that has opened it

function onKey(key, isNew) {
  const hadFocus = $("key-sheet").contains(document.activeElement);
  selected = key;
  for (const link of $("data-view").querySelectorAll("a.key")) set(link, "aria-current", isSelected(link.getAttribute("href")) && "true");
  set($("key-sheet"), "hidden", key === null);
  if (key === null) {
    if (hadFocus) (opener?.isConnected ? opener : $("data-pause")).focus({preventScroll: true});
    return;
  }
  setText($("key-sheet-title"), `Key ${key.name}`);
  show($("key-sheet-body"), ...keyDetails(key));
  if (isNew) $("key-sheet").focus({preventScroll: true});
}

const isSelected = link => selected !== null && link === `#data${selected.href}`;

$("data-view").addEventListener("click", event => {
  const link = event.target.closest("a.key");
  if (link === null || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  opener = link;
  goToKey(link.getAttribute("href").slice("#data".length));
});

$("key-sheet-close").addEventListener("click", () => goToKey());
document.addEventListener("keydown", event => {
  if (event.key === "Escape" && selected !== null) goToKey();
});

// ---- switching between the views

function showView() {
  const {isData} = place();
  set($("data-view"), "hidden", !isData);
  set($("cluster-view"), "hidden", isData);
  set($("skip"), "hidden", isData);
  set($("data-tab"), "aria-current", isData && "page");
  set($("cluster-tab"), "aria-current", !isData && "page");
  poll();
}

addEventListener("popstate", showView);
document.addEventListener("visibilitychange", poll);
setInterval(poll, POLL_MILLIS);
showView();
watchKey(true, onKey);
