// Two web servers share their sessions. Users log in at one and are known at the other; every
// second one logs out, and stays logged out.
import assert from "node:assert/strict";
import { startServer } from "./session_server.mjs";
import { URLS, note, noteError, run } from "./steps.mjs";

const [first, second] = await Promise.all(URLS.map((url) => startServer(url, noteError)));
const cookies = new Map();

await run(
  async (user) => {
    const { cookie } = await first(`/login/${user}`);
    cookies.set(user, cookie);
    assert.equal((await second("/who", cookie)).body, `${user}`);
    if (user % 2) await second("/logout", cookie);
  },
  async (user) => {
    assert.equal((await first("/who", cookies.get(user))).body, user % 2 ? "nobody" : `${user}`);
    note("done", user);
  },
);
