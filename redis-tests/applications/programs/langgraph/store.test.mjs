// LangGraph has no validation suite for stores. These tests use no vectors.
import { RedisStore } from "@langchain/langgraph-checkpoint-redis/store";
import { connectAndFlush, url } from "./server.mjs";

const keys = (items) => items.map((item) => item.key);
let client, store;

beforeEach(async () => {
  client = await connectAndFlush();
  store = await RedisStore.fromConnString(url);
  await store.put(["users", "alice"], "one", { n: 1 });
  await store.put(["users", "alice"], "two", { n: 2 });
  await store.put(["users", "bob"], "three", { n: 3 });
  await store.put(["docs", "team-red"], "four", { n: 4 });
});
afterEach(async () => {
  await store.close();
  await client.quit();
});

test("a second setup leaves one index", async () => {
  await store.setup();
  expect(await client.ft._list()).toEqual(["store"]);
});

test("get", async () => {
  const item = await store.get(["users", "alice"], "one");
  expect(item).toMatchObject({ value: { n: 1 }, namespace: ["users", "alice"] });
  expect((await store.get(["docs", "team-red"], "four")).value).toEqual({ n: 4 });
  expect(await store.get(["users", "bob"], "one")).toBeNull();
});

test("put replaces", async () => {
  await store.put(["users", "alice"], "one", { n: 5 });
  expect((await store.get(["users", "alice"], "one")).value).toEqual({ n: 5 });
  expect(await client.dbSize()).toBe(4);
});

test("delete", async () => {
  await store.delete(["users", "alice"], "one");
  expect(await store.get(["users", "alice"], "one")).toBeNull();
  expect(await client.dbSize()).toBe(3);
});

const ODD_KEYS = ["a-b", "a.b", "me@example.com", "a b", "a:b", "42", "Größe"];
test.each(ODD_KEYS)("the key %s", async (key) => {
  await store.put(["keys"], key, { key });
  expect((await store.get(["keys"], key)).value).toEqual({ key });
});

test("search gives the newest first, in pages", async () => {
  expect(keys(await store.search(["users"]))).toEqual(["three", "two", "one"]);
  expect(keys(await store.search([], { offset: 1, limit: 2 }))).toEqual(["three", "two"]);
});

test("search with a filter", async () => {
  const filter = { n: { $gt: 1 } };
  expect(keys(await store.search(["users"], { filter }))).toEqual(["three", "two"]);
});

test("namespaces", async () => {
  const all = [["docs", "team-red"], ["users", "alice"], ["users", "bob"]];
  expect(await store.listNamespaces()).toEqual(all);
  expect(await store.listNamespaces({ maxDepth: 1 })).toEqual([["docs"], ["users"]]);
});

test("statistics", async () => {
  expect(await store.getStatistics()).toMatchObject({ totalDocuments: 4, namespaceCount: 3 });
});

test("an item is found until it expires", async () => {
  await store.put(["brief"], "gone", { n: 0 }, { ttl: 60 });
  expect(await store.get(["brief"], "gone")).not.toBeNull();
  const { documents } = await client.ft.search("store", "@key:{gone}");
  await client.pExpire(documents[0].id, 1);
  await expect.poll(() => client.exists(documents[0].id), { timeout: 60_000 }).toBe(0);
  expect(await store.get(["brief"], "gone")).toBeNull();
});

test("a missing index reads as empty", async () => {
  await client.ft.dropIndex("store");
  expect(await store.search(["users"])).toEqual([]);
});
