// The limit counts the requests of both regions, also those that were made at the same moment.
import assert from "node:assert/strict";
import Redis from "#ioredis";
import { RateLimiterRedis } from "rate-limiter-flexible";
import { URLS, arrived } from "./two_regions.mjs";

const limiters = URLS.map(
  (url) => new RateLimiterRedis({ storeClient: new Redis(url), points: 7, duration: 3600 }),
);

async function visit(user) {
  const requests = [...limiters, ...limiters, ...limiters].map((each) => each.consume(user));
  await Promise.all(requests);
  await arrived();
  // A region's first request creates the counter with SET NX, and the later of those two wins.
  const counts = await Promise.all(limiters.map((each) => each.get(user)));
  assert.equal(counts[0].consumedPoints, counts[1].consumedPoints);
  assert.ok(counts[0].consumedPoints >= 3 && counts[0].consumedPoints <= 6);
  assert.ok(counts.every(({ msBeforeNext }) => msBeforeNext > 0));
}

async function visitKnown(user) {
  await limiters[0].consume(user);
  await arrived();
  await Promise.all([...limiters, ...limiters, ...limiters].map((each) => each.consume(user)));
  await arrived();
  for (const each of limiters) assert.equal((await each.get(user)).consumedPoints, 7);
  for (const each of limiters) {
    await assert.rejects(each.consume(user), (refusal) => refusal.remainingPoints === 0);
  }
}

const users = Array.from({ length: 20 }, (_, user) => user);
await Promise.all(users.flatMap((user) => [visit(`new-${user}`), visitKnown(`known-${user}`)]));
process.exit(0);
