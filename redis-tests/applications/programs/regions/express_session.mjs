// Users log in at either region and are known at the other. Every second one logs out there, and
// is then unknown in both.
import assert from "node:assert/strict";
import { startServer } from "../session_server.mjs";
import { URLS, arrived } from "./two_regions.mjs";

const servers = await Promise.all(URLS.map((url) => startServer(url, assert.ifError)));

async function visit(user) {
  const [here, there] = user % 4 < 2 ? servers : [...servers].reverse();
  const { cookie } = await here(`/login/${user}`);
  await arrived();
  assert.equal((await there("/who", cookie)).body, `${user}`);
  if (user % 2) await there("/logout", cookie);
  await arrived();
  // Both extend the session at the same moment.
  for (const { body } of await Promise.all(servers.map((server) => server("/who", cookie)))) {
    assert.equal(body, user % 2 ? "nobody" : `${user}`);
  }
}

await Promise.all(Array.from({ length: 20 }, (_, user) => visit(user)));
process.exit(0);
