// Asks the node for status.json once a second, and shows it.
import { element, leaderBars, plot } from "./draw.js";
import { age, bytes, count, latency, whole } from "./format.js";
import { moveLines, shardRow, slotBars } from "./shards.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 2500;
const HISTORY_MS = 300_000;

const PLOTS = [
  { title: "Commands per second", format: count, series: [["commands", "all"], ["forwarded", "forwarded"]] },
  { title: "Command time", format: latency, series: [["command_p99", "p99"], ["command_p50", "median"]] },
  { title: "Write time, p99", format: latency, series: [["commit_p99", "commit"], ["fsync_p99", "fsync"]] },
  { title: "Followers' lag", format: count, series: [["lag_records", "records"]], leads: true },
  { title: "This node's lag", format: latency, series: [["staleness", "at most"]], leads: false },
  { title: "Network per second", format: bytes, series: [["received", "in"], ["sent", "out"]] },
  { title: "Clients", format: count, series: [["clients", "connected"]] },
  { title: "Memory", format: bytes, series: [["memory", "allocated"]] },
  { title: "Errors per second", format: count, series: [["errors", "replies"]] },
];

let nodeId;
let answeredAt = Date.now();
let points = [];

const byId = (id) => document.getElementById(id);

function setText(id, text) {
  // Unchanged text keeps its selection, and is not read out again.
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

function setChildren(id, children) {
  const old = byId(id).children;
  const same = old.length === children.length && children.every((each, i) => each.isEqualNode(old[i]));
  if (!same) byId(id).replaceChildren(...children);
}

function showState(text, kind) {
  setText("state", text);
  byId("state").className = `badge ${kind}`;
  document.title = `${nodeId === undefined ? "kvorum" : `node ${nodeId}`}: ${text}`;
}

function showHeader({ figures, cluster_id, role, version, commit, not_ready, time, history }) {
  if (nodeId !== undefined) {
    setText("name", `${cluster_id || "kvorum"} · node ${nodeId}`);
    const facts = [
      figures.kvorum_witness ? `witness, ${role}` : role,
      figures.kvorum_term !== undefined && `term ${figures.kvorum_term}`,
      `kvorum ${version} (${commit})`,
      `up ${age(time / 1000 - figures.process_start_time_seconds)}`,
      history.length > 0 && `loop load ${whole(100 * history.at(-1).loop_load)} %`,
    ];
    setText("summary", facts.filter(Boolean).join(" · "));
  }
  const loaded = figures.kvorum_loading_ratio;
  const progress = loaded === undefined ? "" : `, ${Math.floor(100 * loaded)} %`;
  showState(not_ready ? `not ready: ${not_ready}${progress}` : "ready", not_ready ? "warn" : "good");
}

// Nodes do not tell each other their metrics ports. Another host is taken to use this node's. On
// one host, they are taken to be as far apart as the ports of clients.
function linkTo({ address }, { members, metrics_port }) {
  const split = (text) => /^([\w.-]+|\[[\da-f:.]+\]):(\d+)$/i.exec(text ?? "")?.slice(1) ?? [];
  const [host, port] = split(address);
  const [ownHost, ownPort] = split(members.find(({ id }) => id === nodeId)?.address);
  if (host === undefined) return address;
  const link = element("a", "", address);
  link.href = `http://${host}:${metrics_port + (host === ownHost ? port - ownPort : 0)}/`;
  return link;
}

function memberRow(member, status) {
  const { figures } = status;
  const self = member.id === nodeId;
  const [state, kind] =
    self ? ["this node", ""]
    : !member.connected ? ["unreachable", "bad"]
    : member.needs_snapshot ? ["gets a snapshot", "warn"]
    : ["connected", "good"];
  let lag = "–";
  if (member.lag_records === 0) lag = "none";
  else if (member.lag_records > 0) lag = `${count(member.lag_records)} records, ${bytes(member.lag_bytes)}`;
  else if (self && member.role !== "leader") lag = latency(figures.kvorum_staleness_seconds);
  return element("tr", "",
    element("td", "", member.id),
    element("td", "", self ? member.address || "standalone" : linkTo(member, status)),
    element("td", member.role === "leader" ? "leader" : "", member.witness ? "witness" : member.role),
    element("td", kind, state),
    element("td", "", lag));
}

function showMembers(status) {
  const leader = status.figures.kvorum_leader_id;
  setText("members-note",
    !leader ? "no leader is known"
    : status.role === "leader" ? "this node leads"
    : `node ${leader} leads; its page has the lag of all`);
  setChildren("members", status.members.map((member) => memberRow(member, status)));
}

function showList(id, rows) {
  setChildren(id, rows.map(([name, value]) =>
    element("div", "", element("dt", "", name), element("dd", "", value))));
}

// [0, 1, 2, 5] is "0–2, 5".
function databases(numbers) {
  const firsts = numbers.filter((each) => !numbers.includes(each - 1));
  const lasts = numbers.filter((each) => !numbers.includes(each + 1));
  return firsts.map((first, i) => (first === lasts[i] ? first : `${first}–${lasts[i]}`)).join(", ") || "none";
}

function regionRow({ name, state, homes, link, silent_ms, lag_ms, clock_ahead_ms }) {
  const [text, kind] =
    link === undefined ? ["this region", ""]
    : link === "down" ? [`down, silent for ${age(silent_ms / 1000)}`, "bad"]
    : link === "unknown" ? ["–", ""]
    : [link, "good"];
  const span = (ms) => (ms === 0 ? "none" : ms < 120_000 ? latency(ms / 1000) : age(ms / 1000));
  const clock =
    link !== "up" ? "–"
    : Math.abs(clock_ahead_ms) < 1000 ? "agrees"
    : `${span(Math.abs(clock_ahead_ms))} ${clock_ahead_ms > 0 ? "ahead" : "behind"}`;
  return element("tr", "",
    element("td", "", state === "member" ? name : `${name} (${state})`),
    element("td", "", databases(homes)),
    element("td", kind, text),
    element("td", "", clock),
    element("td", "", link === undefined || link === "unknown" ? "–" : span(lag_ms)));
}

function showRegions({ region, figures, role }) {
  byId("regions").hidden = !region;
  if (!region) return;
  setText("regions-note", role === "leader" ? "" : "the leader's page has the links");
  setChildren("region-rows", [region, ...region.others].map(regionRow));
  const lasts = figures.kvorum_region_backlog_room_seconds;
  showList("region-figures", [
    ["Primary", region.primary || "–"],
    ["Shared databases", databases(region.shared)],
    ["Backlog", bytes(figures.kvorum_region_backlog_bytes)],
    ["Room for it", bytes(figures.kvorum_region_backlog_room_bytes) + (lasts === undefined ? "" : `, ${age(lasts)}`)],
    ["Merging", ["no", "yes"][figures.kvorum_region_merging] ?? "–"],
    ["History", bytes(figures.kvorum_region_history_bytes)],
    ["Conflicts", whole(figures.kvorum_region_conflicts_total)],
    ["Differing keys", whole(figures.kvorum_region_differing_keys_total)],
  ]);
}

function showShards({ shards, role }) {
  byId("shards").hidden = !shards;
  if (!shards) return;
  setText("shards-note", role === "leader" ? "" : "the leader's page has the other shards' figures");
  setChildren("shard-rows", shards.map(shardRow));
  byId("slots").replaceChildren(...shards.flatMap(slotBars));
  setChildren("moves", shards.flatMap(moveLines));
}

function showFigures({ figures, data_dir, fsync, errors, time }) {
  const limit = figures.kvorum_memory_max_bytes;
  showList("memory", [
    ["Keys", whole(figures.kvorum_keys)],
    ["Data", bytes(figures.kvorum_memory_data_bytes)],
    ["Limit", limit === 0 ? "none" : bytes(limit)],
    ["Resident", bytes(figures.process_resident_memory_bytes)],
    ["Evicted keys", whole(figures.kvorum_evicted_keys_total)],
    ["Expired keys", whole(figures.kvorum_expired_keys_total)],
  ]);
  const snapshot =
    figures.kvorum_snapshot_in_progress ? "being written"
    : !figures.kvorum_snapshot_size_bytes ? "none"
    : `${bytes(figures.kvorum_snapshot_size_bytes)}, ` +
      `${age(time / 1000 - figures.kvorum_snapshot_timestamp_seconds)} ago`;
  const backup =
    figures.kvorum_backup_failed ? "failed"
    : !figures.kvorum_backups_total ? "none since the start"
    : `${bytes(figures.kvorum_backup_size_bytes)}, ` +
      `${age(time / 1000 - figures.kvorum_backup_timestamp_seconds)} ago`;
  const archive =
    figures.kvorum_archive_objects_total === undefined ? "off"
    : figures.kvorum_archive_lag_seconds === undefined ? "written by the leader"
    : figures.kvorum_archive_age_seconds === undefined ? "nothing yet"
    : `newest write ${age(figures.kvorum_archive_age_seconds)} ago`;
  showList("disk", [
    ["Free", bytes(figures.kvorum_disk_free_bytes)],
    ["Room for the log", bytes(figures.kvorum_wal_room_bytes)],
    ["Log", bytes(figures.kvorum_wal_size_bytes)],
    ["Snapshot", snapshot],
    ["Last backup", backup],
    ["Archive", archive],
    ["Directory", data_dir],
  ]);
  showList("log", [
    ["Last record", whole(figures.kvorum_last_lsn)],
    ["Committed", whole(figures.kvorum_commit_lsn)],
    ["Applied", whole(figures.kvorum_applied_lsn)],
    ["Sync policy", fsync || "–"],
    ["Write quorum", `${whole(figures.kvorum_write_quorum_voters)} of ${whole(figures.kvorum_voters)}`],
    ["Cluster's version", whole(figures.kvorum_cluster_version)],
    ["This build's version", whole(figures.kvorum_newest_version)],
  ]);
  const frequent = Object.entries(errors).sort((a, b) => b[1] - a[1]).slice(0, 6);
  showList("errors", frequent.length ? frequent.map(([code, times]) => [code, whole(times)]) : [["none", ""]]);
}

// Points from before the node's restart are kept, so that an upgrade shows as a gap.
function showHistory({ history, time, role }) {
  const first = history[0]?.time ?? time;
  points = [...points.filter((point) => point.time < first), ...history]
    .filter((point) => point.time > time - HISTORY_MS && point.time <= time);
  const minutes = Math.max(1, Math.ceil((time - (points[0]?.time ?? time)) / 60_000));
  const period = { from: time - minutes * 60_000, to: time };
  const shown = PLOTS.filter(({ leads }) => leads === undefined || leads === (role === "leader"));
  byId("plots").replaceChildren(...shown.map((each) => plot(each, points, period)));
  byId("leaders").replaceChildren(...leaderBars(points, period));
  for (const label of document.querySelectorAll(".start")) label.textContent = `${minutes} min ago`;
}

function showSilence() {
  const since = new Date(answeredAt).toLocaleTimeString();
  setText("silent", `This node has not answered since ${since}. What you see is from then.`);
  showState(`no answer for ${age((Date.now() - answeredAt) / 1000)}`, "bad");
}

async function ask() {
  try {
    const response = await fetch("status.json", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}

async function refresh() {
  const answer = await ask();
  setTimeout(refresh, INTERVAL_MS);
  byId("silent").hidden = answer !== null;
  document.body.classList.toggle("stale", answer === null);
  if (answer === null) return showSilence();
  nodeId = answer.figures.kvorum_node_id;
  answeredAt = Date.now();
  showHeader(answer);
  const alarms = [...answer.alarms, ...(answer.region?.alarms ?? [])];
  setChildren("alarms", alarms.map((text) => element("li", "notice", text)));
  showMembers(answer);
  showRegions(answer);
  showShards(answer);
  showFigures(answer);
  showHistory(answer);
}

refresh();
