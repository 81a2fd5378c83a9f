/** No test here opens a port beyond loopback: its address is one for documentation, which no computer has. */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { startMachineServer, startServer } from '../../../../runtime-node/index.js';
import { openSecurity, type SecuredNode } from '../../../../runtime-node/service/security/security.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { defineReplicated, startReplicated } from '../../../../runtime-node/wavetank.js';
import { ANY_PORT, loneOptions } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { accessJson, writeFiles } from './secure-node.js';

const OUTSIDE = { host: '192.0.2.1', port: 2070 };
const system = defineReplicated({
  name: 'counter',
  initial: { count: 0 },
  apply: (state, amount: number) => (state.count += amount),
});

function opened(options: Partial<SecuredNode>) {
  const security = openSecurity(
    { node: 1, clientAddress: ANY_PORT, peerAddress: ANY_PORT, ...options },
    SILENT_LOG,
  );
  onTestFinished(() => security.close());
  return security;
}

describe.each(['client', 'peer'])('a %s port beyond loopback without authentication', (port) => {
  it.each(['startServer', 'startMachineServer', 'startReplicated'])(
    'is refused by %s before it makes a folder, unless an option asks for it',
    async (name) => {
      const { partitions, tuning: _tuning, ...lone } = loneOptions(await temporaryFolder());
      function start(more: object = {}): Promise<unknown> {
        const options = { ...lone, [`${port}Address`]: OUTSIDE, ...more };
        if (name === 'startServer') return startServer({ ...options, partitions });
        return name === 'startReplicated'
          ? startReplicated(system, options)
          : startMachineServer(system, options);
      }

      await expect(start()).rejects.toThrow(
        new RegExp(`could use the ${port} port 192.0.2.1:2070 without .*--allow-unauthenticated`),
      );
      expect(existsSync(lone.dataFolder)).toBe(false);
      await expect(start({ allowUnauthenticated: 'false' })).rejects.toThrow('must be true or false');
      await expect(start({ allowUnauthenticated: true })).rejects.toThrow(
        'is not an address of this computer',
      );
    },
  );
});

it('each port needs its own authentication, and neither TLS nor a secret of the nodes authenticates clients', async () => {
  const { accessFile, tls } = await writeFiles(await temporaryFolder(), {});
  const nodeAuth = { mode: 'SharedSecret', secret: 's'.repeat(32) } as const;
  const both = { clientAddress: OUTSIDE, peerAddress: OUTSIDE };

  expect(() => opened({ ...both, security: { accessFile } })).toThrow(/use the peer port \S+ without/);
  expect(() => opened({ ...both, nodeAuth, security: { tls } })).toThrow(/use the client port \S+ without/);
  expect(() => opened({ page: { address: OUTSIDE } })).toThrow(/use the page port \S+ without/);
  expect(opened({ ...both, nodeAuth, security: { accessFile } }).status().warnings).toEqual([
    expect.stringContaining('lacks TLS:'),
  ]);
});

it('an access file that lets anybody use data is refused, at the start and as an edit', async () => {
  const accessFile = join(await temporaryFolder(), 'access.json');
  const options = { clientAddress: OUTSIDE, security: { accessFile } };
  writeFileSync(accessFile, accessJson({ anonymous: ['monitoring:read'] }));
  const running = opened(options);

  writeFileSync(accessFile, accessJson({ anonymous: ['keys:read'] }));

  expect(await running.reload()).toEqual([expect.stringContaining('--allow-unauthenticated')]);
  expect(running.gate?.rules().users.get('anonymous')?.permissions).toEqual(['monitoring:read']);
  expect(() => opened(options)).toThrow('--allow-unauthenticated');
  expect(
    opened({ ...options, allowUnauthenticated: true })
      .gate?.rules()
      .users.has('anonymous'),
  ).toBe(true);
});
