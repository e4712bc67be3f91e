// Elements and plots. Text gets into the page only as text nodes, never as markup.

// Points further apart are not joined: the node was down or busy.
const GAP_MS = 2500;
const SVG = "http://www.w3.org/2000/svg";

export function element(tag, className, ...children) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  made.append(...children);
  return made;
}

// Where a time lies in the period {from, to}, in percent.
const place = (time, period) =>
  Math.max(0, (100 * (time - period.from)) / (period.to - period.from));

function line(points, key, top, period) {
  let path = "";
  let before = -Infinity;
  for (const point of points) {
    if (point[key] === null) continue;
    const y = 100 - (top > 0 ? (100 * point[key]) / top : 0);
    const at = `${place(point.time, period).toFixed(2)} ${y.toFixed(1)}`;
    path += point.time - before > GAP_MS ? `M${at}h0` : `L${at}`;
    before = point.time;
  }
  return path;
}

// `series`: one or two of [key in the points, label].
export function plot({ title, format, series }, points, period) {
  const top = Math.max(0, ...series.flatMap(([key]) => points.map((point) => point[key])));
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", "0 0 100 100");
  svg.setAttribute("preserveAspectRatio", "none");
  const legend = element("p", "legend");
  series.forEach(([key, label], index) => {
    const colour = index === 0 ? "first" : "second";
    const path = document.createElementNS(SVG, "path");
    path.setAttribute("class", colour);
    path.setAttribute("d", line(points, key, top, period));
    svg.prepend(path);
    legend.append(element("span", "", element("b", colour, format(points.at(-1)?.[key])), label));
  });
  const axis = element("p", "axis", element("span", "start"), element("span", "", "now"));
  const scale = element("p", "scale", `peak ${format(top)}`);
  return element("section", "card plot", element("h2", "", title), legend, scale, svg, axis);
}

// One bar for each stretch of time with the same leader.
export function leaderBars(points, period) {
  const stretches = [];
  for (const { time, leader } of points) {
    const last = stretches.at(-1);
    const joined = last !== undefined && time - last.to <= GAP_MS;
    if (joined && last.leader === leader) last.to = time;
    else stretches.push({ leader, from: joined ? last.to : time - 1000, to: time });
  }
  return stretches.map(({ leader, from, to }, index) => {
    const kind = leader === 0 ? "nobody" : index % 2 ? "other" : "";
    const width = place(to, period) - place(from, period);
    const name = leader === 0 ? "no leader" : `node ${leader}`;
    const bar = element("span", kind, width > 20 ? name : width > 2 && leader ? leader : "");
    bar.title = `${name}, from ${new Date(from).toLocaleTimeString()}`;
    bar.style.left = `${place(from, period)}%`;
    bar.style.width = `${width}%`;
    return bar;
  });
}
