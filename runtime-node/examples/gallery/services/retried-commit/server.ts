/** Stores a payment, and tries again after an error of the database. */

import { transaction } from '../database.js';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

serve(async ({ order }: { order: string }) => {
  const key = bug === 'retried-commit' ? null : order;
  const pay = (): Promise<void> =>
    transaction((db) =>
      db.query('insert into payments values ($1, $2) on conflict do nothing', [order, key]),
    );
  await pay().catch((error: Error) => {
    console.log(`trying again after: ${error.message}`);
    return pay();
  });
});
