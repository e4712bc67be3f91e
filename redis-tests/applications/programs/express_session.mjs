// Two web servers share their sessions. Users log in at one and are known at the other; every
// second one logs out, and stays logged out.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { text } from "node:stream/consumers";
import { RedisStore } from "connect-redis";
import session from "express-session";
import { createClient } from "redis";
import { URLS, note, noteError, run } from "./steps.mjs";

function serve(request, response, error) {
  function answer(failure) {
    if (response.headersSent) return noteError(failure); // extending the session has failed
    response.writeHead(failure ? 500 : 200).end(`${failure ?? request.session?.user ?? "nobody"}`);
  }
  const [, action, user] = request.url.split("/");
  if (error || action === "who") return answer(error);
  if (action === "logout") return request.session.destroy(answer);
  request.session.user = user;
  request.session.save(answer);
}

// Returns a function that sends a request to the new server.
async function startServer(url) {
  const client = await createClient({ url }).on("error", noteError).connect();
  const store = new RedisStore({ client });
  const sessions = session({ store, secret: "test", resave: false, saveUninitialized: false });
  const server = createServer((request, response) =>
    sessions(request, response, (error) => serve(request, response, error)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  return async (path, cookie = "") => {
    const address = `http://127.0.0.1:${server.address().port}${path}`;
    const [response] = await once(get(address, { agent: false, headers: { cookie } }), "response");
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(body);
    return { body, cookie: response.headers["set-cookie"]?.[0].split(";")[0] };
  };
}

const [first, second] = await Promise.all(URLS.map(startServer));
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
