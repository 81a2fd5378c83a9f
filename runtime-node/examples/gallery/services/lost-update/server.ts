/** Adds deposits to an account. */

import { transaction } from '../database.js';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

serve(({ amount }: { amount: number }) =>
  transaction(async (db) => {
    const lock = bug === 'lost-update' ? '' : ' for update';
    const { rows } = await db.query(`select balance from account${lock}`);
    await db.query('update account set balance = $1', [rows[0].balance + amount]);
    await db.query('insert into deposits values ($1)', [amount]);
  }),
);
