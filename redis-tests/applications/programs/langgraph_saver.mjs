// A checkpoint that one node has acknowledged is found at once by a search at the other.
import assert from "node:assert/strict";
import { emptyCheckpoint } from "@langchain/langgraph-checkpoint";
import { RedisSaver } from "@langchain/langgraph-checkpoint-redis";
import { clients } from "./node_redis_4.mjs";
import { note, run } from "./steps.mjs";

const [writer, reader] = clients.map((client) => new RedisSaver(client));
const threadOf = (step) => ({ configurable: { thread_id: `thread-${step}`, checkpoint_ns: "" } });

async function check(step) {
  const found = [];
  for await (const tuple of reader.list(threadOf(step), { filter: { source: "loop", step } })) {
    found.push([tuple.checkpoint.channel_values, tuple.pendingWrites]);
  }
  assert.deepEqual(found, [[{ count: step }, [["task", "count", step + 1]]]]);
  // Without its index, the saver would have listed the keys instead.
  const { total } = await clients[1].ft.search("checkpoints", `@step:[${step} ${step}]`);
  assert.equal(total, 1);
}

await run(
  async (step) => {
    const checkpoint = {
      ...emptyCheckpoint(),
      channel_values: { count: step },
      channel_versions: { count: 1 },
    };
    const metadata = { source: "loop", step, parents: {} };
    const saved = await writer.put(threadOf(step), checkpoint, metadata, { count: 1 });
    await writer.putWrites(saved, [["count", step + 1]], "task");
    await check(step);
  },
  async (step) => {
    await check(step);
    note("done", step);
  },
);
