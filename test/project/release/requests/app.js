// Orders succeed only with both variables, the recorded rows and the answer of the price service. A note needs the id of a new order.
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';

const HAS_RACE = false;

export const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
db.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

async function order({ item }) {
  if (!process.env.CURRENCY || !process.env.SHOP_REGION) return [500, {}];
  const { price } = await (await fetch(`${process.env.PRICES_URL}/price`)).json();
  if (price === undefined) return [502, {}];
  if ((await db.query('select from items where id = $1 and stock > 0', [item])).rowCount === 0) return [409, {}];
  const { rows } = await db.query(
    `with taken as (update items set stock = stock - 1 where id = $2 ${HAS_RACE ? '' : 'and stock > 0'} returning id)
     insert into orders select $1, id, $3 from taken returning id`,
    [randomUUID(), item, `${price} ${process.env.CURRENCY}`],
  );
  return rows.length === 0 ? [409, {}] : [201, rows[0]];
}

async function annotate(id, { note }) {
  const { rowCount } = await db.query('update orders set note = $2 where id = $1', [id, note]);
  return [rowCount === 0 ? 404 : 200, {}];
}

async function handle(request) {
  if (request.method === 'POST') return order(await json(request));
  if (request.method === 'PUT') return annotate(request.url.split('/')[2], await json(request));
  return [200, {}];
}

export const app = createServer(async (request, response) => {
  const [status, body] = await handle(request).catch(() => [500, {}]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
});
