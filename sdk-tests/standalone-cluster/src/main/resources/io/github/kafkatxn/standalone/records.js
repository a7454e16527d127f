// The view of one topic: its records, page by page, and the search by key.
import { address, byId, cell, element, request, row, show, span, table, time } from "./dom.js";

const EXCEPTION = "kafkatxn.dead-letter.exception";
const MESSAGE = "kafkatxn.dead-letter.message";

const form = byId("search");
let query = {};
// The positions of the pages up to the shown one. Empty while the view follows the newest records.
let positions = [];
let page = null;
let latestRequest = 0;

// Adds only white space. JSON.stringify would round long numbers and change 1.50 to 1.5.
function indentIfJson(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newLine = change => "\n" + "  ".repeat(depth += change);
  return text.replace(/"(?:\\.|[^"\\])*"|\{}|\[]|[{}[\],:\s]/g, token => {
    switch (token) {
      case "{": case "[": return token + newLine(1);
      case "}": case "]": return newLine(-1) + token;
      case ",": return token + newLine(0);
      case ":": return ": ";
      default: return token.trim();
    }
  });
}

function text(value, nameOfNull) {
  if (value === undefined || value === "") {
    return span("absent", value === "" ? "empty" : nameOfNull);
  }
  return value;
}

// A long name or path breaks between its parts, not inside of a word.
function breakable(tag, content) {
  const parts = content.split(/(?<=[./,])(?=\S)/);
  return element(tag, {}, ...parts.flatMap(part => [text(part), element("wbr", {})]));
}

// The cell has the simple name of the class. Its tooltip has the full name and the message.
function exceptionCell({ [EXCEPTION]: name = "", [MESSAGE]: message }) {
  return element("td", { class: "line aborted", title: message ? name + ": " + message : name }, name.split(".").at(-1));
}

function recordRow(record, withException) {
  const headers = Object.entries(record.headers);
  const details = element("details", {},
    element("summary", { class: "line" }, text(record.value, "tombstone")),
    element("pre", {}, text(record.value && indentIfJson(record.value), "tombstone")));
  if (headers.length) {
    details.append(element("dl", { "aria-label": "Headers" },
      ...headers.flatMap(([name, value]) => [breakable("dt", name), breakable("dd", value)])));
  }
  return row(record.partition + "-" + record.offset, cell(record.partition), cell(record.offset),
    cell(time(record.timestamp)), cell(span(record.status, record.status)),
    element("td", { class: "text line" }, text(record.key, "no key")), element("td", { class: "text" }, details),
    ...(withException ? [exceptionCell(record.headers)] : []), cell(headers.length || ""));
}

function showPaging() {
  // A disabled button would lose the focus.
  byId("newest").ariaDisabled = !positions.length;
  byId("newer").ariaDisabled = positions.length < 2;
  byId("older").ariaDisabled = !page?.older;
  show("page-number", !page ? "" : positions.length ? "Page " + positions.length + ", without newer records" : "Newest records");
}

async function load() {
  const number = ++latestRequest;
  let next = null;
  let problem;
  try {
    next = await (await request("records?" + new URLSearchParams({ ...query, before: positions.at(-1) ?? "" }))).json();
  } catch (error) {
    problem = error.message;
  }
  if (number === latestRequest) {
    page = next;
    const records = page?.records ?? [];
    const letters = records.some(record => EXCEPTION in record.headers);
    show("records", table(
      ["partition", "offset", "time", "transaction", "key", "value", ...(letters ? ["exception"] : []), "headers"],
      records.map(record => recordRow(record, letters)),
      problem ?? (query.key ? "No record has such a key." : "There is no record yet.")));
    showPaging();
  }
}

function turnTo(next) {
  positions = next;
  page = null;
  byId("records").scrollTop = 0;
  load();
}

// New records must not push away the record that a person reads.
function holdPage() {
  if (page && !positions.length) {
    positions = [page.position];
    latestRequest++;
    showPaging();
  }
}

export function openTopic(parameters) {
  query = parameters;
  form.elements.key.value = query.key ?? "";
  form.elements.exact.checked = "exact" in query;
  form.elements.partition.value = query.partition ?? "";
  show("topic-name", query.topic ?? "");
  show("records", span("muted", "Loading…"));
  turnTo([]);
}

// A search can read the whole topic, so only the button repeats it.
export async function refreshRecords() {
  if (!query.key) {
    await load();
  }
}

form.onsubmit = event => {
  event.preventDefault();
  const fields = [...new FormData(form)].filter(([, value]) => value !== "");
  const next = address("topic", { topic: query.topic, ...Object.fromEntries(fields) });
  if (next === location.hash) {
    turnTo([]);
  } else {
    location.hash = next;
  }
};
byId("records").addEventListener("focusin", holdPage);
byId("records").addEventListener("pointerdown", holdPage);
byId("newest").onclick = () => turnTo([]);
byId("newer").onclick = () => positions.length > 1 && turnTo(positions.slice(0, -1));
byId("older").onclick = () => {
  if (page?.older) {
    holdPage();
    turnTo([...positions, page.older]);
  }
};
