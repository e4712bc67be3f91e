// One Socket.IO server broadcasts to a room whose member is connected to another one.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "@socket.io/redis-adapter";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import { URLS, connect, note, noteError, run, until } from "./steps.mjs";

// The adapter does not wait for the reply to PUBLISH.
process.on("unhandledRejection", noteError);

async function startServer(url) {
  const subscriber = connect(url);
  const http = createServer();
  const server = new Server(http, { adapter: createAdapter(connect(url), subscriber) });
  server.on("connection", (socket) => socket.join("room"));
  await once(http.listen(0, "127.0.0.1"), "listening");
  await subscriber.ping(); // answered after the adapter's subscriptions
  return server;
}

const [first, second] = await Promise.all(URLS.map(startServer));
const address = `http://127.0.0.1:${second.httpServer.address().port}`;
const member = io(address, { transports: ["websocket"] });
let newest = 0;
member.on("news", (number) => note("done", (newest = number)));
await until(() => member.connected);

// The adapter counts servers with PUBSUB NUMSUB, which knows the subscribers of one node.
if (URLS[0] === URLS[1]) assert.equal((await first.in("room").fetchSockets())[0].id, member.id);

await run(
  (number) => first.to("room").emit("news", number),
  (number) => until(() => newest >= number),
);
