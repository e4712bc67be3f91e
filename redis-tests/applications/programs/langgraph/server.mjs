import { createClient } from "redis-4";

export const url = process.env.FIRST_URL;

// FLUSHALL also removes the indexes.
export async function connectAndFlush() {
  const client = await createClient({ url }).connect();
  await client.flushAll();
  return client;
}
