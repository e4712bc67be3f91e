// Redis OM saves and changes a hash and a document at one node, and searches them at the other.
import assert from "node:assert/strict";
import { Repository, Schema } from "redis-om";
import { clients } from "./node_redis_4.mjs";
import { note, run } from "./steps.mjs";

const FIELDS = {
  number: { type: "number", sortable: true },
  state: { type: "string" },
  labels: { type: "string[]" },
  title: { type: "text" },
  paid: { type: "boolean" },
  place: { type: "point" },
};
const place = { longitude: 13.4, latitude: 52.5 };
const nearby = (circle) => circle.origin(13.41, 52.5).radius(5).kilometers;
const pairs = ["HASH", "JSON"].map((dataStructure) => {
  const schema = new Schema(`order-${dataStructure}`, FIELDS, { dataStructure });
  return clients.map((client) => new Repository(schema, client));
});

async function check(reader, number) {
  const numbered = () => reader.search().where("number").equals(number);
  const found = await numbered()
    .and("state").equals("on its way")
    .and("labels").contains(`label-${number}`)
    .and("title").matches("book")
    .and("paid").true()
    .and("place").inRadius(nearby)
    .sortDescending("number")
    .return.all();
  assert.deepEqual(found.map((order) => order.number), [number]);
  assert.equal(await numbered().and("state").equals("new").return.count(), 0);
}

for (const [writer] of pairs) await writer.createIndex();
await run(
  async (number) => {
    for (const [writer, reader] of pairs) {
      const labels = ["gift", `label-${number}`];
      const order = await writer.save({ number, state: "new", labels, title: "Two books", place });
      await writer.save({ ...order, state: "on its way", paid: true });
      await check(reader, number);
    }
  },
  async (number) => {
    for (const [, reader] of pairs) await check(reader, number);
    note("done", number);
  },
);
