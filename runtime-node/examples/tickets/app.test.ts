/** Ordinary tests, which send one request at a time. They pass with the race and without it. */

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { app, db } from './app.js';

const post = (url: string, payload: object) => app.inject({ method: 'POST', url, payload });

/** The tests empty only tables with this comment, because DATABASE_URL may lead to data that someone needs. */
const MARK = 'made by the tests of the ticket service';

beforeAll(async () => {
  const { rows } = await db.query<{ name: string }>(
    `select name from unnest(array['events', 'tickets']) name
     where to_regclass(name) is not null and obj_description(to_regclass(name), 'pg_class') is distinct from $1`,
    [MARK],
  );
  if (rows[0] !== undefined)
    throw new Error(
      `These tests did not make the table "${rows[0].name}", so they do not empty it. Set DATABASE_URL to an empty database.`,
    );
  await db.query(`${readFileSync('schema.sql', 'utf8')}
    comment on table events is '${MARK}'; comment on table tickets is '${MARK}'`);
});
beforeEach(() => db.query('truncate events, tickets'));
afterAll(() => db.end());

test('a new event is listed', async () => {
  await post('/events', { name: 'Opera', seats: 2 });

  expect((await app.inject('/events')).json()).toMatchObject([{ name: 'Opera', free: 2 }]);
});

test('the last seat is sold only once', async () => {
  const { id } = (await post('/events', { name: 'Recital', seats: 1 })).json<{ id: number }>();

  const first = await post(`/events/${id}/tickets`, { guest: 'Ann' });
  const second = await post(`/events/${id}/tickets`, { guest: 'Bob' });

  expect([first.statusCode, second.statusCode]).toEqual([201, 409]);
});
