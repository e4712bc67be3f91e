// One Socket.IO server broadcasts to a room whose member is connected to another one.
// Before and after that, it makes the requests that every server has to answer.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "@socket.io/redis-adapter";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import { URLS, connect, note, noteError, run, until } from "./steps.mjs";

const TIMEOUT_MS = 60_000;

// The adapter does not wait for the reply to PUBLISH.
process.on("unhandledRejection", noteError);

async function startServer(url) {
  const subscriber = connect(url);
  const http = createServer();
  const adapter = createAdapter(connect(url), subscriber, { requestsTimeout: TIMEOUT_MS });
  const server = new Server(http, { adapter });
  server.on("connection", (socket) => socket.join("room"));
  server.on("where", (answer) => answer(url));
  await once(http.listen(0, "127.0.0.1"), "listening");
  await subscriber.ping(); // answered after the adapter's subscriptions
  return server;
}

const [first, second] = await Promise.all(URLS.map(startServer));
const address = `http://127.0.0.1:${second.httpServer.address().port}`;
const member = io(address, { transports: ["websocket"] });
let newest = 0;
member.on("news", (number) => note("done", (newest = number)));
member.on("who", (answer) => answer(member.id));
await until(() => member.connected);

// The adapter waits for as many answers as PUBSUB NUMSUB counts servers.
async function askAllServers() {
  for (const server of [first, second]) {
    // A client or a node may still be connecting.
    await until(async () => (await server.sockets.adapter.serverCount().catch(noteError)) === 2);
  }
  const ids = (await first.in("room").fetchSockets()).map((socket) => socket.id);
  assert.deepEqual(ids, [member.id]);
  assert.deepEqual(await first.to("room").timeout(TIMEOUT_MS).emitWithAck("who"), [member.id]);
  assert.deepEqual(await first.serverSideEmitWithAck("where"), [URLS[1]]);
}

await askAllServers();
let askedAgain;
await run(
  (number) => first.to("room").emit("news", number),
  async (number) => {
    await until(() => newest >= number);
    await (askedAgain ??= askAllServers());
  },
);
