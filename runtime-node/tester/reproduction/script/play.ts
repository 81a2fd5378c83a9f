/** One run: a new database, a new start of the service, and the requests. */

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Gate, HttpRequest, Reproduction, State } from './data.js';
import { connect, createDatabase, loadRows, loadSchema, readRows } from './database.js';
import { createProxy, createStandIn } from './peers.js';
import { Service } from './service.js';

export interface Stage {
  /** Returns the status, or 0. */
  send(name: string): Promise<number>;
  /** Waits for late work, and starts a service again that has ended. */
  settle(): Promise<void>;
  arm(text: string, nth: number, meanwhile: () => Promise<void>): void;
  untilBlocked(answer: Promise<unknown>): Promise<void>;
  kill(): Promise<void>;
}

export interface Played {
  readonly answers: readonly string[];
  /** The names of the requests that have succeeded. */
  readonly accepted: string;
  readonly statements: readonly string[];
  readonly before: State;
  readonly after: State;
  readonly log: string;
}

/** A request that waits for a lock in the service's memory counts as blocked after this time. */
const BLOCKED_MS = 10_000;
const WAITERS =
  "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";

const undo: (() => unknown)[] = [];
let cleaning = Promise.resolve();
let plays = 0;
let isOver = false;

/** Ends the service, and removes the database and its role. */
export function cleanUp(isLast = true): Promise<void> {
  isOver ||= isLast;
  cleaning = cleaning.then(async () => {
    while (undo.length > 0) await Promise.resolve().then(undo.pop()).catch(console.error);
  });
  return cleaning;
}

export async function play(finding: Reproduction, act: (stage: Stage) => Promise<void>): Promise<Played> {
  const name = `reproduction_${randomUUID().replaceAll('-', '')}`;
  const admin = await connect();
  if (isOver) throw new Error('it was stopped');
  const folder = fs.mkdtempSync(join(tmpdir(), 'reproduction-'));
  const service = new Service(finding, folder);
  const created = createDatabase(admin, name);
  undo.push(
    () => fs.rmSync(folder, { recursive: true }),
    () => admin.end(),
    () => admin.query(`drop role if exists ${name}`),
    () => admin.query(`drop database if exists ${name} with (force)`),
    // After Ctrl-C, the drop must not overtake the creation.
    () => Promise.allSettled([created]),
    () => service.close(),
  );
  await created;
  const db = await loadSchema(finding, admin, name);

  let gate: Gate = () => ({});
  const statements: string[] = [];
  const pass: Gate = (text) => {
    statements.push(text);
    return gate(text);
  };
  const calls: Record<string, object[]> = {};
  // Only this user can reach a socket in that folder.
  for (const host of [finding.database, ...Object.keys(finding.outside)]) {
    const answers = finding.outside[host];
    const server =
      answers === undefined
        ? createProxy(name, pass)
        : createStandIn(host, answers, pass, (calls[host] = []));
    await once(server.listen(join(folder, host)), 'listening');
    undo.push(() => server.close());
  }
  const read = async (): Promise<State> => ({ ...(await readRows(finding, db)), ...structuredClone(calls) });

  // The service may need rows to start, and may make tables when it does.
  await loadRows(finding, db, 0);
  await service.start();
  await sleep(finding.settleMs);
  await loadRows(finding, db, (plays += 1));
  const before = await read();
  const answers: string[] = [];
  let accepted = '';
  statements.length = 0;
  await act({
    async send(label) {
      const status = await service.send(finding.requests['AB'.indexOf(label)] as HttpRequest);
      answers.push(`${label} ${status || 'no answer'}`);
      if (status > 0 && status < 400) accepted += label;
      return status;
    },
    settle: () => sleep(finding.settleMs).then(() => service.start()),
    arm(text, nth, meanwhile) {
      let left = nth;
      gate = (seen) => (seen === text && (left -= 1) === 0 ? { action: finding.action, meanwhile } : {});
    },
    async untilBlocked(answer) {
      for (let ms = 0; ms < BLOCKED_MS && (await db.query(WAITERS)).rowCount === 0; ms += 50)
        if (await Promise.race([answer.then(() => true), sleep(50, false)])) return sleep(finding.settleMs);
    },
    kill: () => service.kill(),
  });
  const played = { answers, accepted, statements, before, after: await read(), log: service.log };
  await cleanUp(false);
  return played;
}
