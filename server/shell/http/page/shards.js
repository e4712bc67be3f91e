// The section about shards: a row for each, a picture of the slots, and the moves.
import { element } from "./draw.js";
import { age, bytes, whole } from "./format.js";

const SLOTS = 16384;

// The step keeps the colours of neighbours apart. Red is left out, as it stands for trouble.
const colour = (index) => `hsl(${40 + ((175 + 161 * index) % 260)} 55% 48%)`;
const size = (ranges) => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);

function health({ link, voters, voters_up }) {
  if (link === "down") return ["bad", "unreachable"];
  if (voters_up < 0) return ["", "–"];
  return [voters_up < voters ? "warn" : "good", `${voters_up} of ${voters} up`];
}

export function shardRow(shard, index) {
  const swatch = element("i", "swatch");
  swatch.style.background = colour(index);
  const known = (format, value) => (value < 0 ? "–" : format(value));
  return element("tr", "",
    element("td", "", swatch, shard.link === "self" ? "this shard" : shard.id.slice(0, 8)),
    element("td", "", shard.leader || "–"),
    element("td", ...health(shard)),
    element("td", "", whole(size(shard.slots))),
    element("td", "", known(whole, shard.keys)),
    element("td", "", known(bytes, shard.memory_bytes)));
}

function bar([first, last], kind, title) {
  const made = element("span", kind);
  made.title = `${first}–${last}: ${title}`;
  made.style.left = `${(100 * first) / SLOTS}%`;
  made.style.width = `${(100 * (last - first + 1)) / SLOTS}%`;
  return made;
}

export function slotBars({ leader, slots, moves }, index) {
  const owned = slots.map((range) => bar(range, "", leader));
  for (const each of owned) each.style.background = colour(index);
  const moving = moves
    .filter(({ state }) => state !== "failed")
    .flatMap((move) => move.slots.map((range) => bar(range, "moving", `moving to ${move.to}`)));
  return [...owned, ...moving];
}

export function moveLines({ leader, moves }) {
  return moves.map(({ to, slots, state, percent, seconds_left, failures }) => {
    const facts = [state];
    if (state === "copying") facts.push(`${percent} %`);
    if (seconds_left >= 0) facts.push(`about ${age(seconds_left)} left`);
    if (failures > 0) facts.push(`failed attempts: ${failures} (SHARD LIST says why)`);
    const what = size(slots) === 1 ? "1 slot" : `${whole(size(slots))} slots`;
    const kind = state === "failed" ? "bad" : failures > 0 ? "warn" : "";
    return element("li", kind, `${what} from ${leader} to ${to}: ${facts.join(", ")}`);
  });
}
