// LangGraph's store finds its items only by searching, also to replace them.
import assert from "node:assert/strict";
import { RedisStore } from "@langchain/langgraph-checkpoint-redis/store";
import { clients } from "./node_redis_4.mjs";
import { OWN_NODES_DIE, note, run } from "./steps.mjs";

const [writer, reader] = clients.map((client) => new RedisStore(client));
const namespaceOf = (number) => ["users", `user${number}`];

async function check(number) {
  assert.deepEqual((await reader.get(namespaceOf(number), "a-key"))?.value, { number });
  const items = await reader.search(namespaceOf(number));
  assert.deepEqual(items.map((item) => item.value), [{ number }]);
}

await writer.setup();
await run(
  async (number) => {
    // The store hides a lost connection while it removes the old item, and then keeps both.
    if (!OWN_NODES_DIE) await reader.put(namespaceOf(number), "a-key", { number: 0 });
    await writer.put(namespaceOf(number), "a-key", { number });
    await check(number);
  },
  async (number) => {
    await check(number);
    note("done", number);
  },
);
