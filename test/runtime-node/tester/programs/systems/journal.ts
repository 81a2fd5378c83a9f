/** A server that must keep every entry that it has confirmed. */

import { defineProcesses, program } from '../../../../../runtime-node/processes/index.js';

const FOLDER = 'test/runtime-node/tester/programs/systems';

export const system = defineProcesses<{ type: string; entries: string[] }>({
  name: 'journal',
  processes: {
    server: await program(`${FOLDER}/journal-server.ts`),
    client: await program(`${FOLDER}/journal-client.ts`),
  },
  variants: { 'early-answer': { about: 'The server answers before fsync.', env: { ANSWER: 'early' } } },
  watch() {
    const confirmed: string[] = [];
    return {
      note({ type, entries }) {
        if (type === 'confirmed') return void confirmed.push(...entries);
        const lost = confirmed.find((entry) => !entries.includes(entry));
        return lost && `no confirmed entry is lost: ${lost} is gone after a restart`;
      },
    };
  },
});
