// Plays one case with node-redis's helpers for a search page. It empties the server first.
import assert from "node:assert/strict";
import { createClient } from "redis";

const [name, url] = process.argv.slice(2);
const INDEX = "products";
let client;

async function createProducts(options, moreFields) {
  await client.ft.create(INDEX, { name: "TEXT", stock: "NUMERIC", ...moreFields }, options);
  await client.hSet("tea", { name: "green tea", stock: 3 });
  await client.hSet("cup", { name: "cups for coffee", stock: 0 });
}

async function keys(query, options) {
  const { documents } = await client.ft.search(INDEX, query, options);
  return documents.map(({ id }) => id).toSorted();
}

async function firstName(query, options) {
  return (await client.ft.search(INDEX, query, options)).documents[0].value.name;
}

const cases = {
  async highlights() {
    await createProducts();
    assert.equal(await firstName("cup", { HIGHLIGHT: true }), "<b>cups</b> for coffee");
    const HIGHLIGHT = { FIELDS: "name", TAGS: { open: "[", close: "]" } };
    assert.equal(await firstName("tea", { HIGHLIGHT }), "green [tea]");
    await client.hSet("pot", "name", `${"word ".repeat(50)}pot${" word".repeat(50)}`);
    const SUMMARIZE = { FIELDS: "name", FRAGS: 1, LEN: 4, SEPARATOR: "|" };
    const summary = await firstName("pot", { HIGHLIGHT, SUMMARIZE });
    assert.match(summary, /^(word ){1,6}\[pot\]( word){1,6} ?\|$/);
  },

  async suggestions() {
    const { ft } = client;
    assert.equal(await ft.sugAdd("typed", "green tea", 2, { PAYLOAD: "7" }), 1);
    assert.equal(await ft.sugAdd("typed", "green cup", 1), 2);
    assert.deepEqual(await ft.sugGet("typed", "gre"), ["green tea", "green cup"]);
    await ft.sugAdd("typed", "green cup", 5, { INCR: true });
    assert.deepEqual(await ft.sugGet("typed", "grean", { FUZZY: true, MAX: 1 }), ["green cup"]);
    const [{ suggestion, score, payload }] = await ft.sugGetWithScoresWithPayloads("typed", "green t");
    assert.deepEqual([suggestion, score > 0, payload], ["green tea", true, "7"]);
    assert.equal(await ft.sugDel("typed", "green cup"), 1);
    assert.equal(await ft.sugLen("typed"), 1);
  },

  async synonyms() {
    await createProducts();
    await client.ft.synUpdate(INDEX, "drinks", ["tea", "chai"], { SKIPINITIALSCAN: true });
    await client.hSet("pot", "name", "chai pot");
    assert.deepEqual({ ...(await client.ft.synDump(INDEX)) }, { tea: ["drinks"], chai: ["drinks"] });
    assert.deepEqual(await keys("tea"), ["pot", "tea"]);
  },

  async spelling() {
    const { ft } = client;
    const corrected = (term, suggestion, score) => [{ term, suggestions: [{ score, suggestion }] }];
    const using = (mode) => ({ TERMS: { mode, dictionary: "words" } });
    await createProducts();
    assert.deepEqual(await ft.spellCheck(INDEX, "grean tea"), corrected("grean", "green", 0.5));
    assert.deepEqual(await ft.spellCheck(INDEX, "graan", { DISTANCE: 2 }), corrected("graan", "green", 0.5));
    assert.equal(await ft.dictAdd("words", ["matcha", "grean", "mate"]), 3);
    assert.equal(await ft.dictDel("words", ["mate", "absent"]), 1);
    assert.deepEqual((await ft.dictDump("words")).toSorted(), ["grean", "matcha"]);
    assert.deepEqual(await ft.spellCheck(INDEX, "macha", using("INCLUDE")), corrected("macha", "matcha", 0));
    assert.deepEqual(await ft.spellCheck(INDEX, "grean", using("EXCLUDE")), []);
  },

  async explain_and_profile() {
    const { ft } = client;
    await createProducts();
    const query = "green @stock:[1 5]";
    assert.match(await ft.explain(INDEX, query), /INTERSECT.*green.*NUMERIC/s);
    assert.match((await ft.explainCli(INDEX, query)).join("\n"), /INTERSECT.*green.*NUMERIC/s);
    const search = await ft.profileSearch(INDEX, "green tea");
    assert.deepEqual(search.results.documents.map(({ id }) => id), ["tea"]);
    const aggregate = await ft.profileAggregate(INDEX, "tea", { LOAD: "@name", LIMITED: true });
    assert.deepEqual(aggregate.results.results.map((row) => row.name), ["green tea"]);
    for (const { profile } of [search, aggregate]) {
      assert.match(JSON.stringify(profile), /Iterators profile/);
    }
  },

  async index_filter() {
    await createProducts({ FILTER: "@stock > 0" });
    assert.deepEqual(await keys("*"), ["tea"]);
    await client.hSet("tea", "stock", 0);
    await client.hSet("cup", "stock", 1);
    assert.deepEqual(await keys("*"), ["cup"]);
  },

  async language_field() {
    await createProducts({ LANGUAGE_FIELD: "language" });
    for (const language of ["german", "english"]) {
      await client.hSet(language, { name: "Kinder", language });
    }
    assert.deepEqual(await keys("Kindern", { LANGUAGE: "german" }), ["german"]);
  },

  async skip_initial_scan() {
    await client.hSet("old", "name", "black tea");
    await createProducts({ SKIPINITIALSCAN: true });
    assert.deepEqual(await keys("tea"), ["tea"]);
    await client.hSet("old", "name", "white tea");
    assert.deepEqual(await keys("tea"), ["old", "tea"]);
  },

  async hybrid() {
    const vector = (place) => Buffer.from(Float32Array.of(place, 0).buffer);
    const place = { type: "VECTOR", ALGORITHM: "FLAT", TYPE: "FLOAT32", DIM: 2, DISTANCE_METRIC: "L2" };
    await createProducts({}, { place });
    await client.hSet("cup", "place", vector(0));
    await client.hSet("tea", "place", vector(1));
    const { totalResults, results, warnings } = await client.ft.hybrid(INDEX, {
      SEARCH: { query: "tea" },
      VSIM: { field: "@place", vector: "$v", method: { type: "KNN", K: 2 } },
      COMBINE: { method: { type: "RRF", CONSTANT: 1 }, YIELD_SCORE_AS: "combined" },
      LOAD: ["@__key", "@name"],
      PARAMS: { v: vector(0) },
    });
    assert.deepEqual([totalResults, warnings], [2, []]);
    // Each has 1 / (1 + rank) from each search that finds it.
    assert.deepEqual(results.map((row) => [row.__key, row.name, Number(row.combined).toFixed(3)]), [
      ["tea", "green tea", "0.833"],
      ["cup", "cups for coffee", "0.500"],
    ]);
  },
};

for (const RESP of [2, 3]) {
  client = await createClient({ url, RESP }).connect();
  await client.flushAll();
  await cases[name]();
  await client.close();
}
