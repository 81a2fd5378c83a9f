/** An ordinary HTTP service. It knows nothing of Wavetank. */

import Fastify from 'fastify';
import { db } from './database.js';

/** Reads the balance without a lock. */
const PLANTED_BUG: boolean = true;

const app = Fastify();

app.post<{ Body: { account: number; amount: number } }>('/deposits', ({ body: { account, amount } }) =>
  db.transaction().execute(async (tx) => {
    const read = tx.selectFrom('accounts').select('balance').where('id', '=', account);
    const { balance } = await (PLANTED_BUG ? read : read.forUpdate()).executeTakeFirstOrThrow();
    await tx
      .updateTable('accounts')
      .set({ balance: balance + amount })
      .where('id', '=', account)
      .execute();
    await tx.insertInto('deposits').values({ account, amount }).execute();
    return { balance: balance + amount };
  }),
);
app.get('/accounts', () => db.selectFrom('accounts').selectAll().orderBy('id').execute());

await app.listen({ port: 3000, host: process.env['HOST'] ?? 'localhost' });
