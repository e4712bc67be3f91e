// The search helpers of node-redis's cluster client. Arguments: "queries" or "cursor", port, hash tags.

import assert from 'node:assert/strict';
import { connectNodeRedis } from './connect.mjs';

const [name, port, ...tags] = process.argv.slice(2);
// Neighbours in rank are at different shards. Even ranks are teas.
const keys = [0, 1, 2, 3].flatMap((number) => tags.map((tag) => `item:${tag}:${number}`));
const teas = keys.filter((_, rank) => rank % 2 === 0);
const vector = (place) => Buffer.from(Float32Array.of(place, 0).buffer);
const client = await connectNodeRedis([port]);

async function create() {
  const place = { type: 'VECTOR', ALGORITHM: 'FLAT', TYPE: 'FLOAT32', DIM: 2, DISTANCE_METRIC: 'L2' };
  await client.ft.create('items', { title: 'TEXT', kind: 'TAG', rank: 'NUMERIC', place });
  for (const [rank, key] of keys.entries()) {
    const kind = rank % 2 ? 'coffee' : 'tea';
    await client.hSet(key, { title: `hot ${kind}`, kind, rank, place: vector(rank) });
  }
  assert.equal(Number((await client.ft.info('items')).num_docs), keys.length);
}

async function search(index) {
  const options = { SORTBY: 'rank', LIMIT: { from: 1, size: 4 }, RETURN: ['title'] };
  const { total, documents } = await client.ft.search(index, 'tea', options);
  assert.equal(total, teas.length);
  assert.deepEqual(
    documents.map(({ id, value }) => [id, value.title]),
    teas.slice(1, 5).map((key) => [key, 'hot tea']),
  );
}

async function aggregate() {
  const STEPS = [
    { type: 'GROUPBY', properties: '@kind', REDUCE: { type: 'SUM', property: '@rank', AS: 'sum' } },
    { type: 'SORTBY', BY: '@kind' },
  ];
  const { results } = await client.ft.aggregate('items', '*', { STEPS });
  assert.deepEqual(results.map(({ kind, sum }) => [kind, sum]), [['coffee', '36'], ['tea', '30']]);
}

async function readCursor() {
  let page = await client.ft.aggregateWithCursor('items', '*', { LOAD: '@rank', COUNT: 1 });
  const rows = [...page.results];
  while (Number(page.cursor)) {
    page = await client.ft.cursorRead('items', page.cursor);
    rows.push(...page.results);
  }
  assert.deepEqual(rows.map(({ rank }) => Number(rank)).sort((a, b) => a - b), [...keys.keys()]);
}

async function hybrid() {
  const { results } = await client.ft.hybrid('items', {
    SEARCH: { query: '@rank:[1 1]' },
    VSIM: { field: '@place', vector: '$v', method: { type: 'KNN', K: 3 } },
    LOAD: ['@__key', '@rank'],
    PARAMS: { v: vector(0) },
  });
  // Both searches find the key of rank 1, so it comes before the nearest.
  assert.deepEqual(results.map(({ rank }) => Number(rank)), [1, 0, 2]);
}

async function alias() {
  await client.ft.aliasAdd('shop', 'items');
  await search('shop');
  await client.ft.aliasDel('shop');
  await client.ft.aliasUpdate('shop', 'items');
  await search('shop');
}

await create();
if (name === 'cursor') {
  await readCursor();
} else {
  await search('items');
  await aggregate();
  await hybrid();
  await alias();
}
await client.ft.dropIndex('items', { DD: true });
await client.close();
