/** Rules for all commands: groups in the help, `--json`, the names of refusals, and completion. */

import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';

import type { Command } from 'commander';
import { describe, expect, it, onTestFinished } from 'vitest';

import { createProgram } from '../../../runtime-node/cli/program.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const MAIN = resolve('dist/runtime-node/cli/main.js');

function wavetank(line: string, cwd?: string): Promise<{ readonly code: number; readonly out: string }> {
  return new Promise((done) => {
    execFile(process.execPath, [MAIN, ...line.split(' ')], { cwd }, (error, out) =>
      done({ code: Number(error?.code ?? 0), out }),
    );
  });
}

it('lists each command under a heading for its task', async () => {
  const help = (await createProgram()).helpInformation();

  expect(help).toMatch(/^Read and write keys:\n {2}get /m);
  expect(help).toMatch(/^Run a cluster:\n {2}serve /m);
  expect(help).not.toMatch(/^Commands:/m);
});

describe('--json', () => {
  it('is a flag of every command that prints a result', async () => {
    const without = (command: Command, path: string): readonly string[] => [
      ...(command.commands.length === 0 && !command.options.some(({ long }) => long === '--json')
        ? [path]
        : []),
      ...command.commands.flatMap((inner) => without(inner, `${path} ${inner.name()}`.trim())),
    ];

    // These commands run until they are stopped, or print a script.
    expect(without(await createProgram(), '').toSorted()).toEqual([
      'completion',
      'serve',
      'shell',
      'up',
      'view',
    ]);
  });

  it('makes the commands that write files print one object and nothing else', async () => {
    const folder = await temporaryFolder();
    const json = async (line: string) =>
      JSON.parse((await wavetank(`${line} --json`, folder)).out) as Record<string, unknown>;

    expect(await json('access init')).toEqual({ file: 'access.json' });
    expect(await json('access grant shop keys:read')).toEqual({ role: 'shop', permissions: ['keys:read'] });
    const { id, token } = await json('access token admin');
    expect(token).toContain(id);
    expect(await json('access show')).toEqual({
      digest: expect.any(String) as string,
      roles: expect.objectContaining({ shop: ['keys:read'] }) as object,
      users: { admin: { roles: ['admin'], tokens: [{ id }] } },
      revokedCertificates: [],
      lastChange: expect.any(Object) as object,
    });
    expect(await json('certs --nodes 1')).toEqual({
      created: ['certs/ca.crt', 'certs/node-1.crt', 'certs/client-admin.crt'],
      kept: [],
      warnings: [],
    });
    expect(await json('new service --wavetank 1.0.0')).toEqual({ folder: 'service', example: 'job-queue' });
  });

  it('lists the gallery', async () => {
    const { bugs } = JSON.parse((await wavetank('gallery --json')).out) as {
      bugs: readonly { id: string }[];
    };

    expect(bugs.map(({ id }) => id)).toContain('raft/duplicate-votes');
  });
});

describe.each([
  [401, 'Unauthorized', 'unauthenticated'],
  [403, 'Forbidden', 'permissionDenied'],
])('a node that answers with status %i', (status, name, clientCode) => {
  it(`is asked once by each administrative command, which reports ${name}`, async () => {
    let requests = 0;
    const server = createServer((_request, response) => {
      requests += 1;
      response
        .writeHead(status, { 'content-type': 'application/json' })
        .end(`{"error":"${name}","message":"no"}`);
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const expected = {
      members: { refusal: name },
      'upgrade status': { refusal: name },
      retention: { refusal: name },
      'backup list': { outcome: name },
      'access whoami': { nodes: [{ endpoint: url, refusal: name }] },
      // These commands report the codes of the client's errors.
      'ranges merge': { outcome: clientCode },
    };

    for (const [line, json] of Object.entries(expected)) {
      const { code, out } = await wavetank(`${line} --json --endpoints ${url}`);

      expect([line, code, JSON.parse(out)]).toMatchObject([line, 1, json]);
    }
    expect(requests).toBe(Object.keys(expected).length);
  });
});

it('completes commands, flags and their choices in bash', async () => {
  const { out: script } = await wavetank('completion bash');
  const complete = (line: string): string => {
    const words = line.split(' ').map((word) => `'${word}'`);
    const press = `COMP_WORDS=(${words.join(' ')}); COMP_CWORD=${words.length - 1}; _wavetank; echo "\${COMPREPLY[*]}"`;
    return execFileSync('bash', { input: `${script}\n${press}`, encoding: 'utf8' }).trim();
  };

  expect(complete('wavetank get-')).toBe('get-by-bucket get-lock');
  expect(complete('wavetank members --json re')).toBe('remove replace');
  expect(complete('wavetank members add 4 --le')).toBe('--learner');
  expect(complete('wavetank get a --read l')).toBe('linearizable lease');
  expect(complete('wavetank completion ')).toBe('bash zsh fish');
  expect(complete('wavetank members --ca ')).toBe('');
});
