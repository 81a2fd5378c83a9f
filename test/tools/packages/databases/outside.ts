/** Runs a case as real processes with an ordinary server. All cases of a kind get the same few faults. */

import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Pool } from 'pg';
import type { Fact } from '../../../../runtime-node/processes/index.js';
import type { Noted } from '../properties.js';
import { freePort, LOOPBACK, OrdinaryServer } from './ordinary-server.js';
import { ACCOUNTS, NEVER } from './properties.js';
import { Relay } from './relay.js';
import { SETTINGS, urlOfProgram, type DatabaseCase } from './systems.js';

/** The codes with which Node exits by itself. */
const EXITS = { uncaught: 1, unsettledAwait: 13 };
/** The time that the programs have to finish after the faults. The simulator gives them six minutes. */
const TIMEOUT_MS = { here: 45_000, simulated: 360_000 };
const RESTART_MS = 100;
const POLL_MS = 100;

/** By property, the first thing that broke it. */
type Findings = Map<string, string>;

interface Scene {
  readonly server: OrdinaryServer;
  readonly relay: Relay;
  /** Connects at its first query. */
  readonly admin: Pool;
  readonly programs: Programs;
}

/** Starts a program again after an error, as the simulator does. */
class Programs {
  readonly findings: Findings = new Map();
  readonly watcher;
  /** The hosts that have reported a fact. */
  readonly speakers = new Set<string>();
  readonly #running = new Set<ChildProcess>();
  #areStopped = false;

  constructor(
    readonly chosen: DatabaseCase,
    readonly url: string,
  ) {
    this.watcher = chosen.watch();
  }

  find(property: string, detail: string): void {
    if (!this.findings.has(property)) this.findings.set(property, detail);
  }

  async prepare(): Promise<void> {
    const [code] = (await once(this.#fork('prepare'), 'exit')) as [number];
    if (code !== 0) throw new Error(`${this.chosen.file} cannot prepare its database`);
  }

  start(): void {
    for (const host of ['alice', 'bob']) this.#keepRunning(host);
  }

  stop(): void {
    this.#areStopped = true;
    for (const child of this.#running) child.kill('SIGKILL');
  }

  #fork(...argv: string[]): ChildProcess {
    const env = { ...this.chosen.env, DATABASE_URL: this.url };
    const child = fork(urlOfProgram(this.chosen.file), argv, {
      env,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#running.add(child);
    return child.on('exit', () => this.#running.delete(child));
  }

  #keepRunning(host: string): void {
    if (this.#areStopped) return;
    const child = this.#fork();
    let errors = '';
    child.stderr?.on('data', (data: Buffer) => (errors = (errors + data.toString()).slice(-4_000)));
    child.on('message', (fact: Noted) => {
      this.speakers.add(host);
      const [property, ...detail] = (
        this.watcher.note?.({ ...fact, process: host } as Fact<Noted>) ?? ''
      ).split(': ');
      if (property) this.find(property, detail.join(': '));
    });
    child.on('close', (code) => {
      if (code === EXITS.uncaught && this.chosen.mayThrow !== true)
        this.find('no program throws', errors.match(/^\w*error\b.*/gim)?.at(-1) ?? errors);
      if (code === EXITS.unsettledAwait) this.find('liveness', `${host} awaits what nothing can settle`);
      else if (code !== 0) setTimeout(() => this.#keepRunning(host), RESTART_MS);
    });
  }
}

/** Says whether it has happened in time. */
async function until(hasHappened: () => boolean | Promise<boolean>): Promise<boolean> {
  for (const end = Date.now() + TIMEOUT_MS.here; Date.now() < end; await sleep(POLL_MS))
    if (await hasHappened()) return true;
  return false;
}

const hasRows = async (admin: Pool, sql: string): Promise<boolean> =>
  (await admin.query(sql)).rows.length > 0;
const PROGRAMS =
  "from pg_stat_activity where backend_type = 'client backend' and application_name <> 'admin'";
const WAITING = "from pg_stat_activity where wait_event_type = 'Lock'";

/** Holds a lock against writes, as a migration does. */
async function withLock(admin: Pool, table: string, meanwhile: () => Promise<unknown>): Promise<void> {
  const client = await admin.connect();
  await client.query(
    `begin; set local idle_in_transaction_session_timeout = 0; lock table ${table} in share mode`,
  );
  await meanwhile().finally(() => client.release(true));
}

async function disturbTransfers({ admin, relay, programs }: Scene): Promise<void> {
  async function settle(): Promise<void> {
    await sleep(2_000);
    for (const [name, sql] of Object.entries(NEVER)) {
      const { rows } = await admin.query(sql);
      if (rows.length > 0) programs.find(`never ${name}`, JSON.stringify(rows));
    }
  }
  await admin.query(ACCOUNTS);
  programs.start();
  await until(() => hasRows(admin, 'select from accounts where balance <> 100'));
  await settle();
  const keepaliveMs = relay.keepaliveMs();
  if (keepaliveMs > TIMEOUT_MS.simulated && programs.chosen.env?.['QUERY_TIMEOUT_MS'] === undefined)
    programs.find(
      'liveness',
      `the first keepalive probe is due in ${Math.round(keepaliveMs / 60_000)} minutes`,
    );
  for (let round = 0; round < 2; round += 1) {
    await withLock(admin, 'accounts', () => sleep(2_000));
    await settle();
  }
  await withLock(admin, 'accounts', async () => {
    await sleep(1_000);
    await admin.query(`select pg_terminate_backend(pid) ${WAITING}`);
  });
  await settle();
  // The second round ends the sessions that replace those of the first, before their clients have seen them begin.
  relay.greetingDelayMs = 2_000;
  for (let round = 0; round < 2; round += 1) {
    await admin.query(`select pg_terminate_backend(pid) ${PROGRAMS}`);
    await sleep(1_500);
  }
  relay.greetingDelayMs = 0;
  await settle();
  // As many as both pools have connections.
  relay.loseAnswers(/\b(begin|start transaction)\b/i, 4);
  await settle();
  await until(() => programs.findings.size > 0 || !programs.watcher.unfinished?.());
  await settle();
}

async function disturbQueue({ server, relay, programs }: Scene): Promise<void> {
  if (programs.chosen.data === 'prepared') await programs.prepare();
  // A client of Valkey first asks whether the server is ready.
  relay.loseAnswers(/^info\r$/im, 1);
  programs.start();
  await until(() => programs.speakers.size === 2);
  // Workers take and remove jobs with these.
  for (const statement of programs.chosen.server === 'valkey'
    ? [/\beval/i]
    : [/skip locked/i, /delete from/i]) {
    relay.loseAnswers(statement, 4);
    await sleep(2_000);
  }
  await server.stop();
  await server.start();
}

/** Both have seen that the schema is missing before one of them can create it. */
async function installTogether({ admin, programs }: Scene): Promise<void> {
  await withLock(admin, 'pg_namespace', () => {
    programs.start();
    return until(() => hasRows(admin, `select ${WAITING} having count(*) = 2`));
  });
}

export async function runOutside(chosen: DatabaseCase): Promise<Findings> {
  const { default: pg } = await import('pg');
  const server = new OrdinaryServer(chosen.server, await freePort(), SETTINGS);
  const relay = await new Relay(server.port).listen();
  const urlAt = (port: number): string =>
    chosen.server === 'valkey'
      ? `redis://${LOOPBACK}:${port}`
      : `postgres://postgres@${LOOPBACK}:${port}/postgres`;
  const admin = new pg.Pool({ connectionString: urlAt(server.port), application_name: 'admin' }).on(
    'error',
    () => undefined,
  );
  const programs = new Programs(chosen, urlAt(relay.port));
  const isQueue = chosen.server === 'valkey' || chosen.data === 'prepared';
  const disturb = isQueue ? disturbQueue : chosen.data === 'accounts' ? disturbTransfers : installTogether;
  const cleanUp = (): Promise<void> => {
    programs.stop();
    relay.close();
    return server.remove();
  };
  const interrupt = (): void => void cleanUp().finally(() => process.exit(1));
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    await server.start();
    await disturb({ server, relay, admin, programs });
    if (!programs.findings.has('liveness') && !(await until(() => !programs.watcher.unfinished?.())))
      programs.find('liveness', programs.watcher.unfinished?.() ?? '');
    return programs.findings;
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
    await admin.end();
    await cleanUp();
  }
}
