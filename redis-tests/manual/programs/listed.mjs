// What the programs with a list of nodes share. See ../hung_node_test.py.

import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

const production = existsSync('ca.crt') || undefined;
export const username = production && 'shop';
export const password = production && process.env.PASSWORD;
export const tls = production && {
  ca: readFileSync('ca.crt'),
  cert: readFileSync('client.crt'),
  key: readFileSync('client.key'),
};

/** Like a web server, it waits for no earlier reply. So a timeout for idle sockets never fires. */
export function serve(increment) {
  createInterface({ input: process.stdin }).on('line', async (key) => {
    console.log(await increment(key).then(String, (error) => `error ${error}`));
  });
}
