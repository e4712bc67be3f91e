// What the Node.js programs share. See README.md.

import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

const PAUSE_MS = 10;
const { env } = process;
const read = (path) => path && readFileSync(path);

export const name = env.SENTINEL_NAME;
export const key = env.KEY;
export const username = env.REDIS_USER;
export const password = env.REDIS_PASSWORD;
export const tls = env.TLS_CA && {
  ca: read(env.TLS_CA),
  cert: read(env.TLS_CERT),
  key: read(env.TLS_KEY),
};
export const sentinels = env.SENTINELS.split(',').map((address) => {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon), port: Number(address.slice(colon + 1)) };
});

/** Both libraries send a command again by themselves when its connection is lost. */
export async function addNumbers(add) {
  let open = true;
  process.stdin.on('end', () => (open = false)).resume();
  let answered = 0;
  const errors = [];
  while (open) {
    try {
      await add(String(answered));
      answered++;
    } catch (error) {
      errors.push(String(error));
    }
    await pause(PAUSE_MS);
  }
  console.log(JSON.stringify({ answered, repeated: 0, errors }));
  process.exit(0);
}
