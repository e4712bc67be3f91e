// Of four requests at once, through two nodes, three are admitted; later ones never are.
import assert from "node:assert/strict";
import { RateLimiterRedis } from "rate-limiter-flexible";
import { URLS, connect, note, run } from "./steps.mjs";

const limiters = URLS.map(
  (url) => new RateLimiterRedis({ storeClient: connect(url), points: 3, duration: 3600 }),
);

async function admits(limiter, user) {
  try {
    await limiter.consume(user);
    return true;
  } catch (refusal) {
    if (refusal instanceof Error) throw refusal;
    return false;
  }
}

await run(
  async (user) => {
    const answers = await Promise.all([...limiters, ...limiters].map((each) => admits(each, user)));
    assert.equal(answers.filter(Boolean).length, 3);
  },
  async (user) => {
    assert.equal((await limiters[1].get(user)).consumedPoints, 4);
    assert.equal(await admits(limiters[0], user), false);
    note("done", user);
  },
);
