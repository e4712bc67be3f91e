// Two nodes are asked for a lock at once and one grants it. It is extended and handed over, and at
// the end the second holder still has it.
import assert from "node:assert/strict";
import Redlock from "redlock";
import { URLS, connect, note, run } from "./steps.mjs";

const HOUR_MS = 3600_000;
const clients = URLS.map((url) => connect(url));
const held = new Map();

// The lock, or null if somebody else has it. Redlock rejects in the same way after an error.
async function tryLock(client, number) {
  let failure;
  const redlock = new Redlock([client], { retryCount: 0 });
  redlock.on("clientError", (error) => (failure = error));
  const lock = await redlock.lock(`redlock:${number}`, HOUR_MS).catch(() => null);
  if (failure) throw failure;
  return lock;
}

await run(
  async (number) => {
    const locks = await Promise.all(clients.map((client) => tryLock(client, number)));
    assert.equal(locks.filter(Boolean).length, 1);
    await (await locks.find(Boolean).extend(HOUR_MS)).unlock();
    held.set(number, await tryLock(clients[locks.indexOf(null)], number));
    assert.ok(held.get(number), "a released lock was refused");
  },
  async (number) => {
    assert.equal(await tryLock(clients[0], number), null);
    await held.get(number).unlock();
    note("done", number);
  },
);
