/**
 * The environment in which the examples of a guide run: a folder that looks like a checkout, with a cluster of its own.
 *
 * Guides name the usual ports, 2070 to 2129. Each is replaced by a free port in the commands, and changed back in the output, so
 * the tests disturb no cluster on this computer. Only Node is needed: `npx`, `npm` and `curl` are small stand-ins for the uses
 * that the guides make of them.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import ts from 'typescript';

import { isFree } from '../support/free-ports.js';

const PROJECT = dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));
const MAIN = join(PROJECT, 'dist/runtime-node/cli/main.js');
const TSC = join(PROJECT, 'node_modules/@typescript/native/bin/tsc');
/** The entries of the checkout that are not linked: those that guides write, that no example needs, or that are linked in parts. */
const LEFT_OUT =
  /^(\.git|\.wavetank|certs|access\.json|audit\.log|.*\.token|my-service|wavetank-failure-.*|node_modules|package\.json)$/;
const FIRST_PORT = 2070;
const PORTS = 60;
const STARTS_WITHIN_MS = 60_000;
/** This limit only ends a command that hangs, before the timeout of its test does. */
const ENDS_WITHIN_MS = 280_000;

export interface Printed {
  readonly code: number;
  readonly output: string;
}

export interface Workplace {
  /** Runs a line of a shell. A line that is only `cd FOLDER` applies to all later commands, files and programs. */
  run(command: string): Promise<Printed>;
  /** Starts a long-running command. Returns when it has printed the text, or has ended. */
  start(command: string, until: RegExp): Promise<Printed>;
  /** Writes a file into the current folder. */
  save(name: string, text: string): void;
  /** Runs a TypeScript program, with top-level `await`. If it uses fast-check, that draws from the seed. */
  runProgram(source: string, seed: number): Promise<Printed>;
  close(): Promise<void>;
}

interface Launched {
  readonly child: ChildProcess;
  readonly done: Promise<Printed>;
  readonly output: () => string;
}

export async function openWorkplace({
  movesPorts = true,
}: { readonly movesPorts?: boolean } = {}): Promise<Workplace> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-guide-'));
  for (const name of readdirSync(PROJECT)) {
    if (!LEFT_OUT.test(name)) symlinkSync(join(PROJECT, name), join(folder, name));
  }
  // `wavetank init` adds a database for each driver among the packages, and our own tests need such drivers.
  const { devDependencies, ...manifest } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8'));
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ ...manifest, devDependencies: { vitest: devDependencies.vitest } }),
  );
  // As after `npm install`, for projects below this folder.
  mkdirSync(join(folder, 'node_modules'));
  for (const name of readdirSync(join(PROJECT, 'node_modules'))) {
    symlinkSync(join(PROJECT, 'node_modules', name), join(folder, 'node_modules', name));
  }
  symlinkSync(PROJECT, join(folder, 'node_modules/wavetank'));
  const base = movesPorts ? await freeRange() : FIRST_PORT;
  const here = (text: string): string =>
    text.replaceAll(/\b2(?:0[7-9]|1[0-2])\d\b/g, (port) => `${Number(port) - FIRST_PORT + base}`);
  const shown = (text: string): string =>
    text.replaceAll(`${folder}/`, '').replaceAll(/\b\d{5}\b/g, (number) => {
      const place = Number(number) - base;
      return place >= 0 && place < PORTS ? `${place + FIRST_PORT}` : number;
    });
  const tools = join(folder, '.tools');
  writeTools(tools, base);
  const environment = {
    ...process.env,
    PATH: `${tools}:${process.env.PATH ?? ''}`,
    WAVETANK_ENDPOINTS: here('http://127.0.0.1:2070,http://127.0.0.1:2080,http://127.0.0.1:2090'),
    NO_COLOR: '1',
  };
  const running = new Set<ChildProcess>();
  let programs = 0;
  let current = folder;

  function launch(program: string, args: readonly string[]): Launched {
    // The child gets its own process group, so that everything a shell started ends with it.
    const child = spawn(program, args, {
      cwd: current,
      env: environment,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (text: Buffer) => (output += text.toString()));
    running.add(child);
    const done = new Promise<Printed>((resolve) => {
      child.on('close', (code) => {
        running.delete(child);
        resolve({ code: code ?? -1, output: shown(output) });
      });
    });
    return { child, done, output: () => output };
  }

  function ended({ child, done }: Launched): Promise<Printed> {
    const limit = setTimeout(() => process.kill(-(child.pid as number), 'SIGKILL'), ENDS_WITHIN_MS);
    return done.finally(() => clearTimeout(limit));
  }

  return {
    async run(command) {
      const printed = await ended(launch('sh', ['-c', here(command)]));
      const entered = /^cd ([\w./-]+)$/.exec(command)?.[1];
      if (entered !== undefined && printed.code === 0) current = join(current, entered);
      return printed;
    },
    async start(command, until) {
      const { done, output } = launch('sh', ['-c', `exec ${here(command)}`]);
      let ended: Printed | undefined;
      void done.then((printed) => (ended = printed));
      const deadline = performance.now() + STARTS_WITHIN_MS;
      while (ended === undefined && !until.test(output()) && performance.now() < deadline) {
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      return ended ?? { code: 0, output: shown(output()) };
    },
    save: (name, text) => writeFileSync(join(current, name), here(text)),
    runProgram(source, seed) {
      programs += 1;
      const file = join(current, `program-${programs}.mjs`);
      const compilerOptions = { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 };
      const seeding = source.includes('fast-check')
        ? `(await import('fast-check')).configureGlobal({ seed: ${seed} });`
        : '';
      writeFileSync(file, seeding + ts.transpileModule(here(source), { compilerOptions }).outputText);
      return ended(launch(process.execPath, [file]));
    },
    async close() {
      const ends = [...running].map((child) => new Promise((resolve) => child.once('close', resolve)));
      for (const child of running) process.kill(-(child.pid as number), 'SIGKILL');
      await Promise.all(ends);
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

function writeTools(folder: string, base: number): void {
  mkdirSync(folder);
  const node = JSON.stringify(process.execPath);
  const main = JSON.stringify(MAIN);
  const tools = {
    wavetank: `#!/bin/sh\nexec ${node} ${main} "$@"\n`,
    npx:
      '#!/bin/sh\ntool="$1"; shift\ncase "$tool" in\n' +
      `wavetank) exec ${node} ${main} "$@" ;;\n` +
      // The links in the folder lead to the whole checkout.
      `vitest) exec ${node} node_modules/vitest/vitest.mjs "$@" --exclude '*/*/**' ;;\n` +
      `tsc) exec ${node} ${JSON.stringify(TSC)} "$@" ;;\n` +
      `*) echo "npx $tool is not in the guides' workplace" >&2; exit 1 ;;\nesac\n`,
    npm: `#!/bin/sh\n[ "$1" = pack ] && { PATH="\${PATH#*:}"; exec npm "$@"; }\n[ "$*" = start ] || { echo "npm $* is not in the guides' workplace" >&2; exit 1; }\nexec ${node} ${main} up --client-port ${base}\n`,
    curl: `#!/bin/sh\nexec ${node} ${JSON.stringify(join(folder, 'curl.mjs'))} "$@"\n`,
    'curl.mjs': CURL,
  };
  for (const [name, text] of Object.entries(tools)) {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o755);
  }
}

/** A stand-in for the parts of curl that the guides use: a URL, `-s`, `-f`, `-X`, `-H` and `-d`. */
const CURL = `
const [, , ...args] = process.argv;
const headers = {};
let url, body, method;
while (args.length > 0) {
  const arg = args.shift();
  if (arg === '-H') { const [name, ...value] = args.shift().split(':'); headers[name] = value.join(':').trim(); }
  else if (arg === '-d') body = args.shift();
  else if (arg === '-X') method = args.shift();
  else if (/^-[sSfN]+$/.test(arg)) continue;
  else if (arg.startsWith('-')) { console.error('curl ' + arg + ' is not in the guides\\' workplace'); process.exit(2); }
  else url = arg.includes('://') ? arg : 'http://' + arg;
}
const answer = await fetch(url, { method: method ?? (body === undefined ? 'GET' : 'POST'), headers, body });
process.stdout.write(await answer.text());
process.exitCode = answer.ok ? 0 : 22;
`;

/** The first port of a range of consecutive free ports, with five digits. */
async function freeRange(): Promise<number> {
  for (let base = 21_000 + (process.pid % 100) * 100; base < 60_000; base += PORTS) {
    const free = await Promise.all(Array.from({ length: PORTS }, (_, i) => isFree(base + i)));
    if (free.every(Boolean)) return base;
  }
  throw new Error(`no ${PORTS} free ports in a row`);
}
