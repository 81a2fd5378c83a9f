/** A doctor may go off call while another one stays on call. */

import { transaction } from '../database.js';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

serve(({ doctor }: { doctor: string }, path) => (path === '/leave' ? leave(doctor) : join(doctor)));

function leave(doctor: string): Promise<void> {
  return transaction(async (db) => {
    const level = bug === 'write-skew' ? 'repeatable read' : 'serializable';
    await db.query(`set transaction isolation level ${level}`);
    const { rows } = await db.query('select name from doctors where on_call');
    if (rows.length < 2) return;
    await db.query('update doctors set on_call = false where name = $1', [doctor]);
  });
}

function join(doctor: string): Promise<void> {
  return transaction((db) => db.query('update doctors set on_call = true where name = $1', [doctor]));
}
