// For scripts/bench: prints how many jobs a second are added and completed.
//
//   node bullmq_rate.mjs PORT JOBS [PAYLOAD_BYTES]
import { Queue, Worker } from "#bullmq";
import Redis from "#ioredis";

const AT_ONCE = 20;
const [port, jobs, bytes] = process.argv.slice(2).map(Number);
const payload = bytes && "x".repeat(bytes);
const connect = () => new Redis(port, "127.0.0.1", { maxRetriesPerRequest: null });
const queue = new Queue("rate", { connection: connect() });
const worker = new Worker("rate", async (job) => job.data.number, {
  connection: connect(),
  concurrency: AT_ONCE,
});
await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

const begin = performance.now();
let added = 0;
let completed = 0;
worker.on("completed", () => {
  if (++completed < jobs) return;
  console.log((1000 * jobs) / (performance.now() - begin));
  process.exit(0);
});
async function produce() {
  while (added < jobs) {
    await queue.add("count", { number: added++, payload }, { removeOnComplete: true });
  }
}
await Promise.all(Array.from({ length: AT_ONCE }, produce));
