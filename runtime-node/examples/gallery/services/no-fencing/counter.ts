/** The storage that the lock protects. */

import { note } from 'wavetank/facts';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

let stored = 0;
let newestToken = 0;

serve(({ token, value }: { token: number; value: number }, path) => {
  if (bug !== 'no-fencing' && token < newestToken) throw new Error('stale token');
  newestToken = token;
  if (path === '/write') {
    note({ type: 'written', from: stored, to: value });
    stored = value;
  }
  return { value: stored };
});
