// Plain, delayed and prioritized jobs, each added twice under one id. A job runs again only if its
// node dies and BullMQ declares it stalled or failed, and is completed once.
import assert from "node:assert/strict";
import { FlowProducer, Queue, QueueEvents, Worker } from "#bullmq";
import { OWN_NODES_DIE, URLS, connect, note, noteError, run, until } from "./steps.mjs";

const [first, second] = URLS.map((url) => ({
  connection: connect(url, { maxRetriesPerRequest: null }),
}));

async function runFlowWithRetries() {
  const events = new QueueEvents("sums", { ...first, lastEventId: "0" });
  async function sum(job) {
    if (job.attemptsMade === 0) throw new Error("the first attempt fails");
    return Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.value);
  }
  new Worker("sums", sum, second).on("error", noteError);
  const add = (value) => ({ name: "n", queueName: "sums", data: { value }, opts: { attempts: 2 } });
  const flow = await new FlowProducer(first).add({ ...add(1), children: [add(2), add(4)] });
  assert.equal(await flow.job.waitUntilFinished(events), 7);
}
if (!OWN_NODES_DIE) await runFlowWithRetries();

async function work(job) {
  const attempt = `after ${job.stalledCounter} stalls, ${job.attemptsMade} failures`;
  note("done", OWN_NODES_DIE ? `${job.data.number} ${attempt}` : job.data.number);
  return job.data.number;
}
const quickRecovery = {
  lockDuration: 2000,
  stalledInterval: 1000,
  maxStalledCount: 100,
  runRetryDelay: 200,
  drainDelay: 1,
};
const options = { ...second, concurrency: 4, ...(OWN_NODES_DIE && quickRecovery) };
new Worker("jobs", work, options).on("error", noteError);
const defaultJobOptions = OWN_NODES_DIE ? { attempts: 5 } : {};
const queue = new Queue("jobs", { ...first, defaultJobOptions });
queue.on("error", noteError);

await run(
  async (number) => {
    const kind = [{}, { delay: 20 }, { priority: 2 }][number % 3];
    const add = () => queue.add("count", { number }, { jobId: `job-${number}`, ...kind });
    await add();
    await add();
  },
  async (number) => {
    await until(async () => (await queue.getJobState(`job-${number}`)) === "completed");
    const job = await queue.getJob(`job-${number}`);
    assert.equal(job.returnvalue, number);
    assert.equal(job.attemptsMade, 1 + job.stacktrace.length);
  },
);
