// Numbers for people. A figure that the node does not have is shown as a dash.

const orDash = (format) => (value) => (Number.isFinite(value) ? format(value) : "–");

function scaled(value, step, units) {
  let unit = 0;
  for (; value >= 999.5 && unit + 1 < units.length; unit++) value /= step;
  return Number(value.toPrecision(3)) + units[unit];
}

export const whole = orDash((value) => Math.round(value).toLocaleString("en"));
export const count = orDash((value) => scaled(Number(value.toFixed(1)), 1000, ["", " k", " M"]));
export const bytes = orDash((value) =>
  scaled(Math.round(value), 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB"]));
export const latency = orDash((seconds) => scaled(seconds * 1e6, 1000, [" µs", " ms", " s"]));

export const age = orDash((seconds) => {
  for (const [length, unit] of [[86400, "days"], [3600, "h"], [60, "min"]]) {
    if (seconds >= 2 * length) return `${Math.floor(seconds / length)}\u00a0${unit}`;
  }
  return `${Math.max(0, Math.floor(seconds))}\u00a0s`;
});
