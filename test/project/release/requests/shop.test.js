import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { app, db } from './app.js';

async function urlOf(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}

test('an order gets a note', async () => {
  await db.query(readFileSync('schema.sql', 'utf8'));
  await db.query('insert into items values (1, 1)');
  process.env.PRICES_URL = await urlOf(createServer((_, response) => response.end('{"price":12}')));
  const url = await urlOf(app);
  const send = (method, path, body) =>
    fetch(url + path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });

  const { id } = await (await send('POST', '/orders', { item: 1 })).json();

  assert.equal((await send('PUT', `/orders/${id}`, { note: 'a gift' })).status, 200);
  await db.end();
});
