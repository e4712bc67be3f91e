// LangChain's vector store adds documents at one node, and finds the nearest at the other. It names
// new keys by the count in FT.INFO, so an outdated count would overwrite a document.
import assert from "node:assert/strict";
import { RedisVectorStore } from "@langchain/redis";
import { DIMENSIONS, cosineDistance, embeddings } from "./embeddings.mjs";
import { clients } from "./node_redis_4.mjs";
import { note, run } from "./steps.mjs";

// A graph may miss a neighbour. With so many candidates, one of this size does not.
const indexOptions = { ALGORITHM: "HNSW", DISTANCE_METRIC: "COSINE", EF_RUNTIME: 500 };
const stores = clients.map(
  (redisClient) => new RedisVectorStore(embeddings, { redisClient, indexName: "lc", indexOptions }),
);
// Nearest first.
const documentsOf = (number) => [
  { pageContent: `topic${number} briefly`, metadata: { number, place: "the upper shelf" } },
  { pageContent: `topic${number} at length`, metadata: { number, place: "the lower shelf" } },
];

async function check(number) {
  const reader = stores[(number + 1) % 2];
  const search = async (count, filter) =>
    (await reader.similaritySearchWithScore(`topic${number}`, count, filter)).map(
      ([{ pageContent, metadata }, distance]) => [{ pageContent, metadata }, distance.toFixed(3)],
    );
  const wanted = documentsOf(number).map((each, at) => [each, cosineDistance(at + 1).toFixed(3)]);
  assert.deepEqual(await search(2), wanted);
  assert.deepEqual(await search(1, ["lower", "lowest"]), wanted.slice(1));
}

await stores[0].createIndex(DIMENSIONS);
await run(
  async (number) => {
    await stores[number % 2].addDocuments(documentsOf(number));
    await check(number);
  },
  async (number) => {
    await check(number);
    note("done", number);
  },
);
