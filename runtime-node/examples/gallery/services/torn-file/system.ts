/** The service must be able to read its settings at each start. */

import * as fc from 'fast-check';
import { defineProcesses, httpClients, program } from 'wavetank/processes';

export const system = defineProcesses({
  name: 'gallery-torn-file',
  processes: {
    server: await program(new URL('./server.ts', import.meta.url), {
      files: { 'settings.json': '{"theme":"light","fontSize":12}' },
    }),
    clients: httpClients({
      url: 'http://server',
      requests: {
        change: { method: 'PATCH', path: '/settings', body: { fontSize: fc.integer({ min: 8, max: 30 }) } },
      },
    }),
  },
  always: {
    'the settings can be read': ({ logLines }) =>
      logLines.find(({ text }) => text.includes('is damaged'))?.text ?? true,
  },
  variants: { 'torn-file': { about: 'overwrites its file in place', env: { BUG: 'torn-file' } } },
});
