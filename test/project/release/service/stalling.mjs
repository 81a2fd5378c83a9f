import { defineProcesses, program } from 'wavetank/processes';

export const system = defineProcesses({
  name: 'stalling',
  processes: { worker: await program('stalling-worker.mjs', { faults: [] }) },
  eventually: { 'the mail is sent': ({ facts }) => facts.some(({ type }) => type === 'mail') },
});
