/** Charges an order, unless it has seen the idempotency key of the request. */

import { createServer } from 'node:http';
import { note } from '../../../../../runtime-node/facts/index.js';

const seen = new Set<unknown>();

createServer(({ url, headers }, response) => {
  const key = headers['idempotency-key'];
  if (key === undefined || !seen.has(key)) note({ type: 'charged', order: url });
  seen.add(key);
  response.end('charged');
}).listen(80);
