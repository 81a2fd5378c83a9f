/** Appends each posted entry to a file. With ANSWER=early it answers before the sync. */

import { open } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { note } from '../../../../../runtime-node/facts/index.js';

const journal = await open('journal', 'a+');
note({ type: 'recovered', entries: (await journal.readFile('utf8')).split('\n') });

createServer((request, response) => {
  void (async () => {
    const entry = await text(request);
    await journal.appendFile(`\n${entry}\n`);
    if (process.env['ANSWER'] === 'early') response.end();
    await journal.sync();
    console.log(`synced ${entry}`);
    response.end();
  })().catch(() => response.destroy());
}).listen(80);
