/** Reads files from the user's disk and from addresses, and saves them. */

import type { GivenFile } from '../../../../sim/page/protocol.js';
import { requireSmallEnough } from '../limits.js';

export async function readFiles(files: readonly File[]): Promise<readonly GivenFile[]> {
  requireSmallEnough(
    files[0]?.name ?? '',
    files.reduce((sum, { size }) => sum + size, 0),
  );
  return Promise.all(
    files.map(async (file) => ({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) })),
  );
}

export async function download(address: string, name = address): Promise<File> {
  const response = await fetch(address).catch(() => {
    throw new Error(
      `Cannot load ${name}: its server does not answer, or does not allow this page to read it (CORS). Download the file, and use "Open file".`,
    );
  });
  if (!response.ok)
    throw new Error(
      `Cannot load ${name}: its server answers with status ${response.status}. Check the link.`,
    );
  requireSmallEnough(name, Number(response.headers.get('content-length')));
  return new File([await response.blob()], name);
}

/** The files that `wavetank view` was started with. */
export async function servedFiles(): Promise<readonly File[]> {
  const names = JSON.parse(await (await download('files')).text()) as readonly string[];
  return Promise.all(names.map((name, place) => download(`files/${place}`, name)));
}

/** Whether those files have changed since this tab last loaded the page. */
export async function areServedFilesNew(): Promise<boolean> {
  try {
    const before = sessionStorage.getItem('served');
    const now = await (await download('version')).text();
    sessionStorage.setItem('served', now);
    return before !== null && before !== now;
  } catch {
    // The browser may forbid the storage. The page reports a silent server when it loads the files.
    return false;
  }
}

export function save(name: string, text: string): void {
  const href = URL.createObjectURL(new Blob([text], { type: 'application/json' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}
