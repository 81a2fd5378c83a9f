/** The page's connection to its session. It carries one request at a time. */

import type { PageRequest, Reply } from '../driver.js';

/** The build puts the bundled `worker.ts` here. */
declare const WORKER_CODE: string;

/**
 * Who serves the page: `live` for a node, `view` or `system` for `wavetank view`, and `export` for an exported HTML file that
 * contains a run. Otherwise it is empty.
 */
export const SERVED_BY: string =
  document.querySelector<HTMLMetaElement>('meta[name=wavetank-source]')?.content ?? '';

const worker = new Worker(URL.createObjectURL(new Blob([WORKER_CODE], { type: 'text/javascript' })));
const server =
  SERVED_BY === 'system' ? new URL(`sessions/${crypto.randomUUID()}`, location.href).href : undefined;

export function askSession(question: PageRequest): Promise<Reply> {
  const { command } = question;
  const files = command?.type === 'Open' && command.source.type === 'Files' ? command.source.files : [];
  return new Promise((resolve) => {
    worker.onmessage = ({ data }: MessageEvent<Reply>): void => resolve(data);
    worker.onerror = ({ message }): void =>
      resolve({ error: `The simulator stopped: ${message}. Load the page again.` });
    worker.postMessage(
      { question, server },
      files.map(({ bytes }) => bytes.buffer),
    );
  });
}
