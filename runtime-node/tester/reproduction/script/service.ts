/** The processes of the unchanged service. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import Module from 'node:module';
import { join } from 'node:path';
import { resolve } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseEnv } from 'node:util';
import type { HttpRequest, RealProgram, Reproduction } from './data.js';

const TIMEOUT_MS = { start: 300_000, request: 60_000 };
const MAX_LOG_CHARS = 3_000;
const startedAt = Date.now();

const INSTALL_TSX = 'The service has TypeScript. Install tsx: npm install --save-dev tsx';

function hasTsx({ cwd }: RealProgram): boolean {
  const folders = Module.createRequire(resolve(cwd, 'package.json')).resolve.paths('tsx') ?? [];
  return folders.some((folder) => fs.existsSync(join(folder, 'tsx')));
}

const lacksTsx = (program: RealProgram): boolean => program.hasTypeScript && !hasTsx(program);

/** @throws Error that says what the program needs and lacks. */
export function checkNeeds(program: RealProgram): void {
  const { cwd, entry, env, inherits, envFiles } = program;
  if (!fs.existsSync(resolve(cwd, entry)))
    throw new Error(`there is no ${join(cwd, entry)}. Build it, and run it in the folder of the service`);
  // Newer versions of Node run some TypeScript themselves.
  if (lacksTsx(program) && !Reflect.get(process.features, 'typescript')) throw new Error(INSTALL_TSX);
  const saved = envFiles
    .filter((file) => fs.existsSync(file))
    .map((file) => parseEnv(fs.readFileSync(file, 'utf8')));
  const unset = inherits.filter((name) => ![env, process.env, ...saved].some((each) => name in each));
  if (unset.length > 0)
    throw new Error(
      `set ${unset.join(', ')} to values for tests. The script has none, because they may be private`,
    );
}

export class Service {
  log = '';
  readonly #running = new Map<string, ChildProcess>();
  #killing: Promise<unknown> | undefined;
  #isClosed = false;

  /** @param folder gets a file `HOST:PORT` with the real port of each server. */
  constructor(
    readonly finding: Reproduction,
    readonly folder: string,
  ) {}

  /** Starts the programs that do not run, and waits until they listen. */
  async start(): Promise<void> {
    const { programs, requests } = this.finding;
    await this.#killing;
    for (const each of programs) if (!this.#running.has(each.host) && !this.#isClosed) this.#spawn(each);
    for (const { to } of requests)
      for (let ms = 0; !fs.existsSync(join(this.folder, to)); ms += 50) {
        if (ms > TIMEOUT_MS.start || !this.#running.has(to.replace(/:.*/, '')))
          throw new Error(
            `the service does not listen at ${to}.\n${this.log}${programs.some(lacksTsx) ? INSTALL_TSX : ''}`,
          );
        await sleep(50);
      }
  }

  #spawn(program: RealProgram): void {
    const { host, cwd, args, env, inherits, envFiles, hasTypeScript } = program;
    const { folder, finding } = this;
    for (const name of fs.readdirSync(folder)) if (name.startsWith(`${host}:`)) fs.rmSync(join(folder, name));
    const files = envFiles.filter((file) => fs.existsSync(file)).map((file) => `--env-file=${resolve(file)}`);
    const loader = hasTypeScript && hasTsx(program) ? ['--import=tsx'] : [];
    const child = spawn(process.execPath, [...files, ...loader, ...args], {
      cwd,
      detached: true,
      env: {
        ...Object.fromEntries(['PATH', 'HOME', ...inherits].map((name) => [name, process.env[name]])),
        ...env,
        NODE_OPTIONS: `--import=${import.meta.url}`,
        REPRODUCTION: JSON.stringify({ host, folder, shiftMs: finding.nowMs - startedAt }),
      },
    });
    if (child.pid !== undefined)
      this.#running.set(
        host,
        child.on('exit', () => this.#running.delete(host)),
      );
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => (this.log = `${this.log}${data}`.slice(-MAX_LOG_CHARS)));
  }

  async kill(): Promise<void> {
    const children = [...this.#running.values()];
    for (const { pid } of children) process.kill(-Number(pid), 'SIGKILL');
    await (this.#killing = Promise.all(children.map((child) => once(child, 'exit'))));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.kill();
  }

  /** Returns the status, or 0 without an answer. */
  send({ to, method, path, headers, body }: HttpRequest): Promise<number> {
    const port = fs.readFileSync(join(this.folder, to), 'utf8');
    const signal = AbortSignal.timeout(TIMEOUT_MS.request);
    const length = body === '' ? {} : { 'content-length': body.length };
    return new Promise((done) => {
      http
        .request({
          host: '127.0.0.1',
          port,
          method,
          path,
          headers: { host: to, ...headers, ...length },
          agent: false,
          signal,
        })
        .on('response', (answer) => done(statusOf(answer)))
        .on('error', () => done(0))
        .end(body, 'latin1');
    });
  }
}

/** GraphQL reports an error with the status 200. */
async function statusOf(answer: http.IncomingMessage): Promise<number> {
  const { statusCode = 0 } = answer;
  const body = await textOf(answer)
    .then((text) => JSON.parse(text) as { errors?: unknown[] } | null)
    .catch(() => null);
  return statusCode < 400 && (body?.errors?.length ?? 0) > 0 ? 500 : statusCode;
}
