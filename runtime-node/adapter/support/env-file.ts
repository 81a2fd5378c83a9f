/** Reads `.env` files as dotenv does. Node's `parseEnv` differs between versions, and loses variables in Node 20. */

import { parse } from '../libraries/dotenv.js';

/** A reference such as `${HOST}` stays as it is written. */
export function parseEnvFile(text: string): Record<string, string> {
  return parse(text);
}
