/** Moves money between two accounts, in one transaction. The pool gives each query one second. */

import { pool } from '../database.js';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

serve(async ({ amount }: { amount: number }) => {
  const db = await pool.connect();
  try {
    await db.query('begin');
    await db.query("update accounts set balance = balance - $1 where name = 'alice'", [amount]);
    await db.query("update accounts set balance = balance + $1 where name = 'bob'", [amount]);
    await db.query('commit');
    db.release();
  } catch (error) {
    if (bug === 'half-transaction') db.release();
    else db.release(true); // closes the connection
    throw error;
  }
});
