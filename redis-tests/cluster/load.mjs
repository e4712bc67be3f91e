// What both Node.js loads share: INCR, one after the other, for as long as the input is open.

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

/** `--key` may list several keys. With `--tls FOLDER`, the load logs in as the user `shop`. */
export function readOptions() {
  const text = { type: 'string' };
  const { values } = parseArgs({ options: { port: text, key: text, tls: text } });
  const file = (name) => readFileSync(`${values.tls}/${name}`);
  const login = values.tls && {
    username: 'shop',
    password: 'shop-password',
    tls: { ca: file('ca.crt'), cert: file('client.crt'), key: file('client.key') },
  };
  return { port: Number(values.port), key: values.key, keys: values.key.split(','), login };
}

/** `mayRepeat`: of an error, whether the program is to ask again, as the library does not. */
export async function count(increment, mayRepeat = () => false) {
  let open = true;
  process.stdin.on('end', () => (open = false)).resume();
  let answered = 0;
  let repeated = 0;
  const errors = [];
  while (open) {
    try {
      await increment();
      answered++;
    } catch (error) {
      if (mayRepeat(error)) {
        repeated++;
      } else {
        errors.push(String(error));
      }
    }
  }
  console.log(JSON.stringify({ answered, errors, repeated }));
  process.exit(0);
}
