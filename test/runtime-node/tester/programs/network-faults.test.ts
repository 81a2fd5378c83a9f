import { describe, expect, it } from 'vitest';
import { check, defineProcesses } from '../../../../runtime-node/processes/index.js';
import type { Fault, FaultOf } from '../../../../sim/scenario/fault.js';
import { standard } from '../../../support/tiers.js';
import { useFolder, valuesOf } from './support.js';

const folder = useFolder();
type Untimed<Type extends Fault['type']> = Omit<FaultOf<Type>, 'atMs' | 'untilMs' | 'target'>;
type SocketFault = Untimed<'BreakConnection'> | Untimed<'FailLookups'>;
const onFirstHost = (fault: SocketFault, atMs = 0, untilMs = 15_000): Fault[] => [
  { atMs, untilMs, target: { node: 1 }, ...fault },
];

describe('a break', () => {
  /** The client asks three times in each of two connections, and notes what it got and how the connection ended. */
  const hosts = async (): Promise<Parameters<typeof valuesOf>[0]> => ({
    server: await folder.program(`import net from 'node:net';
      net.createServer((socket) => socket.on('error', () => {}).on('data', () => socket.write('abcd'))).listen(7);`),
    client: await folder.program(`import net from 'node:net';
      for (const round of [1, 2]) {
        let got = '';
        const socket = net.connect(7, 'server').on('data', (data) => (got += data)).on('end', () => (got += ' end')).on('error', ({ code }) => (got += ' ' + code));
        for (let i = 0; i < 3 && socket.writable; i += 1) { socket.write('?'); await sleep(1000); }
        note({ value: got });
      }`),
  });
  const WHOLE = 'abcdabcdabcd';

  it.each<[SocketFault, string[]]>([
    [{ type: 'BreakConnection', how: 'reset', atByte: 2 }, ['ab ECONNRESET', WHOLE]],
    [{ type: 'BreakConnection', how: 'close', atByte: 0 }, [' end', WHOLE]],
    [{ type: 'BreakConnection', how: 'close', atByte: -1, skip: 1 }, ['abcdabcd end', WHOLE]],
    [{ type: 'BreakConnection', how: 'close', atByte: 1, sparedBytes: 5 }, ['abcda end', WHOLE]],
    [
      { type: 'BreakConnection', how: 'reset', atByte: 3, skip: 2, again: 1 },
      ['abcdabcdabc ECONNRESET', 'abc ECONNRESET'],
    ],
  ])('takes effect as %j says', async (fault, values) => {
    expect(await valuesOf(await hosts(), onFirstHost(fault))).toEqual(values);
  });

  it('ends idle connections at once', async () => {
    expect(
      await valuesOf(await hosts(), onFirstHost({ type: 'BreakConnection', how: 'close' }, 500, 501)),
    ).toEqual(['abcd end', WHOLE]);
  });

  it('has no effect after its time', async () => {
    expect(
      await valuesOf(
        await hosts(),
        onFirstHost({ type: 'BreakConnection', how: 'close', atByte: 0 }, 500, 600),
      ),
    ).toEqual([WHOLE, WHOLE]);
  });

  standard.it('is found by the default sweep, shrinks to one fault, and is told', async () => {
    const faults = ['network'] as const;
    const server = await folder.program(
      `import net from 'node:net';
      net.createServer((socket) => socket.on('error', () => {}).end('x'.repeat(1000))).listen(7);`,
      { faults },
    );
    const client = await folder.program(
      `import net from 'node:net'; import { text } from 'node:stream/consumers';
      for (;; await sleep(500)) await text(net.connect(7, 'server')).then(({ length }) => note({ length }), () => {});`,
      { faults },
    );
    const system = defineProcesses<{ length: number }>({
      name: 'download',
      processes: { server, client },
      watch: () => ({
        note: ({ length }) => (length < 1_000 ? `files are whole: ${length} bytes` : undefined),
      }),
    });

    const story = await check(system, { seeds: 20 }).then(String, String);

    expect(story).toContain('a connection of server breaks in its next write (close)');
    expect(story).toContain('close by the fault (port 7)');
    expect(story).not.toMatch(/again in the next|lookups|cut off/);
  });
});

it.each<[SocketFault, number, string[]]>([
  [{ type: 'FailLookups', how: 'fail' }, 3_500, ['EAI_AGAIN at 0', '10.0.0.1 at 0', 'ESERVFAIL at 0']],
  [{ type: 'FailLookups', how: 'stall' }, 3_500, ['10.0.0.2 at 3', '10.0.0.1 at 3', '10.0.0.2 at 3']],
  [{ type: 'FailLookups', how: 'stall' }, 15_000, ['EAI_AGAIN at 10', '10.0.0.1 at 10', 'ETIMEOUT at 12']],
])('%j for %i ms affects the names of other hosts', async (fault, untilMs, values) => {
  const a = await folder.program(`import dns from 'node:dns/promises';
    for (const ask of [() => dns.lookup('b'), () => dns.lookup('a'), () => new dns.Resolver({ timeout: 1000, tries: 2 }).resolve4('b')])
      note({ value: (await ask().then((found) => found.address ?? found, ({ code }) => code)) + ' at ' + Math.floor(process.uptime()) });`);

  expect(await valuesOf({ a, b: await folder.program('') }, onFirstHost(fault, 0, untilMs))).toEqual(values);
});
