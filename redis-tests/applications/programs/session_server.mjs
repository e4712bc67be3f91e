// A web server with express-session: /login/USER, /who and /logout.
import { once } from "node:events";
import { createServer, get } from "node:http";
import { text } from "node:stream/consumers";
import { RedisStore } from "connect-redis";
import session from "express-session";
import { createClient } from "#redis";

function serve(request, response, error, noteError) {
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
export async function startServer(url, noteError) {
  const options = { url, maintNotifications: "disabled" }; // see connect() in steps.mjs
  const client = await createClient(options).on("error", noteError).connect();
  const store = new RedisStore({ client });
  const sessions = session({ store, secret: "test", resave: false, saveUninitialized: false });
  const server = createServer((request, response) =>
    sessions(request, response, (error) => serve(request, response, error, noteError)),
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
