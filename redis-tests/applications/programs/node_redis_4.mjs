// LangGraph and Redis OM need version 4 of node-redis.
import { createClient } from "redis-4";
import { URLS, noteError } from "./steps.mjs";

// A client of each node. Without a listener, a lost connection would end the process.
export const clients = await Promise.all(
  URLS.map((url) => createClient({ url }).on("error", noteError).connect()),
);
