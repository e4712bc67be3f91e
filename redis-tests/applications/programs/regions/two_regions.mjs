// A node of each region; ../../regions_test.py starts them.
import assert from "node:assert/strict";
import Redis from "#ioredis";

export const URLS = [process.env.FIRST_URL, process.env.SECOND_URL];
const observers = URLS.map((url) => new Redis(url));

// Stands for the time that a user needs to get to the other region.
export async function arrived() {
  for (const each of observers) assert.equal(await each.call("REGION", "WAIT", 1, 30_000), 1);
}
