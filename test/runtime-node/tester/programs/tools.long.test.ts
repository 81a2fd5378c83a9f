import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire, SourceMap, type SourceMapPayload } from 'node:module';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { STORE_VIEWS } from '../../../../sim/page/store-views.js';
import { createDriver, type PageRequest, type Reply } from '../../../../runtime-node/tools/page/driver.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { parseTrace } from '../../../../sim/trace/replay.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { ROOT, useFolder } from './support.js';
import { system as payments } from './systems/payments.js';

const folder = useFolder();
const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const SYSTEM = ['--system', 'dist/test/runtime-node/tester/programs/systems/payments.js'];
const [scenario, trace] = [join(folder.path, 'small.json'), join(folder.path, 'small.jsonl')];

function wavetank(
  args: readonly string[],
  input = '',
): { readonly status: number | null; readonly stdout: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], {
    encoding: 'utf8',
    input,
  });
  return { status, stdout: stdout + stderr };
}

describe('the tools, for programs', () => {
  let shrunk = '';
  /** The line in which the shop logs its retry. */
  let retry = 0;

  beforeAll(() => {
    const failing = join(folder.path, 'failing.json');
    writeFileSync(failing, JSON.stringify({ ...payments.storm(1), variant: 'no-key' }));
    shrunk = wavetank(['shrink', failing, ...SYSTEM, '--out', scenario, '--trace', trace]).stdout;
    const { lines } = parseTrace(readFileSync(trace, 'utf8'));
    retry =
      lines.find((line) => 'did' in line && line.did.some((text) => text.startsWith('logs: order')))?.n ?? 0;
  });

  it('shrink tells the story with the names of hosts', () => {
    expect(shrunk).toMatch(/shop +.*sends POST \/orders\/\d+ to bank/);
    expect(shrunk).not.toMatch(/node \d|replica|nobody asks/);
  });

  it('sim sweeps in worker threads', () => {
    expect(wavetank(['sim', ...SYSTEM, '--seeds', '4']).status).toBe(0);
  });

  it('why names the fault that is needed', () => {
    expect(wavetank(['why', trace, '--runs', '4', '--points', '2']).stdout).toMatch(
      /\n {2}needed .*(bank|shop)/,
    );
  });

  it('replay matches, and its debugger shows log lines', () => {
    expect(wavetank(['replay', trace]).stdout).toContain('bit for bit');
    expect(wavetank(['replay', trace, '--debug', '--to', String(retry)]).stdout).toMatch(
      /node 2 \(shop\).*\n.*logs: order \d+ is tried again/,
    );
  });

  it('the page shows the exchanges and log lines of a step', async () => {
    const answer = createDriver(payments as unknown as AnySystem);
    const driver = (request: PageRequest): Promise<Reply> =>
      inOwnTask(() => answer(request, () => STORE_VIEWS));
    const view = { position: { n: retry }, group: 1, node: 2, path: [] };
    const files = [{ name: 'small.jsonl', bytes: readFileSync(trace) }];

    const opened = await driver({
      command: { type: 'Open', source: { type: 'Files', files } },
      view,
      isIdle: true,
    });

    expect(opened.error).toBeUndefined();
    expect(JSON.stringify(await driver({ view, isIdle: true }))).toContain('logs: order');
  });

  it('replay --inspect stops in the source of the program', async () => {
    const child = spawn(process.execPath, [
      '--inspect=127.0.0.1:0',
      MAIN,
      'replay',
      trace,
      '--inspect',
      String(retry),
    ]);
    try {
      const url = await new Promise<string>((resolve) => {
        let text = '';
        child.stderr.on('data', (chunk) => {
          text += String(chunk);
          if (text.includes('waiting')) resolve(/ws:\S+/.exec(text)?.[0] ?? '');
        });
      });
      const Client = createRequire(import.meta.url)('ws') as new (
        url: string,
      ) => NodeJS.EventEmitter & { send(text: string): void };
      const socket = new Client(url).on('error', () => undefined);
      await once(socket, 'open');
      let id = 0;
      const send = (method: string): void => socket.send(JSON.stringify({ id: (id += 1), method }));
      const maps = new Map<string, string>();
      const paused = new Promise<{ scriptId: string; lineNumber: number; columnNumber: number }>((resolve) =>
        socket.on('message', (data) => {
          const { method, params } = JSON.parse(String(data)) as {
            method: string;
            params: Record<string, never>;
          };
          if (method === 'NodeRuntime.waitingForDebugger') send('Runtime.runIfWaitingForDebugger');
          if (method === 'Debugger.scriptParsed')
            maps.set(String(params['scriptId']), String(params['sourceMapURL']));
          if (method === 'Debugger.paused')
            resolve((params['callFrames'] as unknown as [{ location: never }])[0].location);
        }),
      );
      send('Debugger.enable');
      send('NodeRuntime.enable');

      const { scriptId, lineNumber, columnNumber } = await paused;

      const payload = JSON.parse(
        Buffer.from(maps.get(scriptId)?.split(',')[1] ?? '', 'base64').toString(),
      ) as SourceMapPayload;
      const { originalSource, originalLine } = new SourceMap(payload).findEntry(lineNumber, columnNumber) as {
        originalSource: string;
        originalLine: number;
      };
      expect(
        payload.sourcesContent[payload.sources.indexOf(originalSource)]?.split('\n')[originalLine],
      ).toContain('is tried again');
    } finally {
      child.kill('SIGKILL');
    }
  });
});
