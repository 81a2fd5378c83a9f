import { expect, it } from 'vitest';

import { startParts, type OpenParts } from '../../../../runtime-node/adapter/support/open-parts.js';

function openSome(parts: OpenParts, closed: string[]): void {
  for (const name of ['security', 'storage', 'transport', 'api', 'host'] as const)
    parts.add(name, () => void closed.push(name));
  parts.add('page', undefined);
}

it('closes the parts of a node from the outside in, and each once', async () => {
  const closed: string[] = [];
  const parts = await startParts((opening) => Promise.resolve(opening));
  openSome(parts, closed);

  await Promise.all([parts.close(), parts.close()]);

  expect(closed).toEqual(['api', 'host', 'transport', 'storage', 'security']);
});

it('closes what a failed start has opened, before it reports the failure', async () => {
  const closed: string[] = [];

  const started = startParts((parts) => {
    openSome(parts, closed);
    return Promise.reject(new Error('the port is in use'));
  });

  await expect(started).rejects.toThrow('the port is in use');
  expect(closed).toEqual(['api', 'host', 'transport', 'storage', 'security']);
});
