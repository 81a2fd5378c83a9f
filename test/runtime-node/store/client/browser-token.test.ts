import { expect, it, onTestFinished, vi } from 'vitest';

import { createBrowserClient } from '../../../../runtime-node/browser/index.js';

const SAVED = '\uFEFF secret\r\n';

it.each([SAVED, () => SAVED])('the browser client takes a token as an editor saves it: %#', async (token) => {
  const fetched = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response('{}', { status: 401 }));
  onTestFinished(() => fetched.mockRestore());
  const client = createBrowserClient({ endpoints: ['http://127.0.0.1:2070'], token });

  await expect(client.entity('a', 'b').read()).rejects.toMatchObject({ code: 'unauthenticated' });

  expect(fetched.mock.calls[0]?.[1]?.headers).toEqual({ authorization: 'Bearer secret' });
});
