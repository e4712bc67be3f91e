// The store's search by meaning.
import { RedisStore } from "@langchain/langgraph-checkpoint-redis/store";
import { DIMENSIONS, cosineDistance, embeddings, l2Distance } from "../embeddings.mjs";
import { connectAndFlush, url } from "./server.mjs";

let client, store;

async function fill(distanceType) {
  const index = { dims: DIMENSIONS, embed: embeddings, distanceType };
  store = await RedisStore.fromConnString(url, { index });
  await store.put(["users", "alice"], "far", { text: "tea with some milk" });
  await store.put(["users", "alice"], "other", { text: "bicycles" });
  await store.put(["users", "bob"], "near", { text: "tea leaves" });
  await store.put(["docs"], "same", { text: "tea" });
}

const search = (namespace, options) => store.search(namespace, { query: "tea", ...options });
const keys = async (...request) => (await search(...request)).map((item) => item.key);

beforeEach(async () => {
  client = await connectAndFlush();
});
afterEach(async () => {
  await store.close();
  await client.quit();
});

test.each([
  ["cosine", (words) => 1 - cosineDistance(words) / 2],
  ["l2", (words) => Math.exp(-l2Distance(words))],
])("the nearest items come first, with their %s scores", async (distanceType, scoreOf) => {
  await fill(distanceType);
  expect((await search([], { limit: 3 })).map((item) => [item.key, item.score])).toEqual([
    ["same", expect.closeTo(scoreOf(0), 4)],
    ["near", expect.closeTo(scoreOf(1), 4)],
    ["far", expect.closeTo(scoreOf(3), 4)],
  ]);
});

test("a namespace leaves nearer items out", async () => {
  await fill("cosine");
  expect(await keys(["users"], { limit: 2 })).toEqual(["near", "far"]);
});

test("a replaced item is found by its new text only", async () => {
  await fill("cosine");
  await store.put(["docs"], "same", { text: "coffee" });
  expect(await keys([], { limit: 1 })).toEqual(["near"]);
  expect(await keys([], { limit: 1, query: "coffee" })).toEqual(["same"]);
});

test("a deleted item takes no place among the nearest", async () => {
  await fill("cosine");
  await store.delete(["users", "bob"], "near");
  expect(await keys([], { limit: 2 })).toEqual(["same", "far"]);
});
