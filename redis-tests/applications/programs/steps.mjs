// The loop of a Node.js program; ../running.py and ../promises.py say what is expected of it.
import { AssertionError } from "node:assert";
import { appendFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import Redis from "#ioredis";

export const URLS = [process.env.FIRST_URL, process.env.SECOND_URL];
export const OWN_NODES_DIE = process.env.OWN_NODES_DIE === "yes";
const PAUSE_MS = 50;

export function note(kind, text) {
  appendFileSync(process.env.LEDGER, `${kind} ${String(text).replaceAll("\n", " ")}\n`);
}

export const noteError = (error) => note("error", error);

// By default ioredis sends a command again after a lost connection, and it may be executed twice.
// Version 6 also tries CLIENT MAINT_NOTIFICATIONS and ignores the error, but the trial counts it.
export function connect(url, options = OWN_NODES_DIE ? { maxRetriesPerRequest: 0 } : {}) {
  return new Redis(url, { ...options, maintNotifications: "disabled" }).on("error", noteError);
}

export async function until(condition) {
  while (!(await condition())) await setTimeout(PAUSE_MS);
}

// `finish` is called at the end for each step that was accepted.
export async function run(step, finish) {
  const accepted = [];
  process.stdin.resume();
  for (let number = 1; !process.stdin.readableEnded; number++) {
    try {
      await step(number);
      accepted.push(number);
      note("accepted", number);
    } catch (error) {
      note(error instanceof AssertionError ? "wrong" : "error", `${number}: ${error}`);
    }
    await setTimeout(PAUSE_MS);
  }
  await Promise.all(accepted.map((number) => finish(number)));
  process.exit(0);
}
