/** Keeps settings in a file, and reads them at its start. */

import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { serve } from '../serve.js';

const bug = process.env['BUG'];

let settings = load();

serve((changes: object) => {
  const changed = { ...settings, ...changes };
  save(JSON.stringify(changed));
  settings = changed;
});

function load(): object {
  const text = readFileSync('settings.json', 'utf8');
  try {
    return JSON.parse(text) as object;
  } catch {
    console.log(`settings.json is damaged: '${text}'`);
    process.exit(1);
  }
}

function save(text: string): void {
  if (bug === 'torn-file') return writeFileSync('settings.json', text);
  writeFileSync('settings.new', text, { flush: true });
  renameSync('settings.new', 'settings.json');
}
