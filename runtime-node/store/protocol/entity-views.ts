/**
 * The requests that `wavetank entity` and the live page make about entities, and the tables that they show. Browsers use this
 * too, so it imports no Node module.
 */

import type { OutboxItem, StuckAnswer } from './outbox-answers.js';

export interface EntityAddress {
  readonly name: string;
  readonly id: string;
}

/** An answer of `GET /v1/entities/NAME/ID`. Values are tagged JSON, and are shown as they come. */
export interface ShownRevision {
  readonly revision: number;
  readonly follows?: number;
  readonly version: number;
  readonly now: number;
  readonly state: unknown;
  readonly message?: unknown;
  readonly reply?: unknown;
  readonly error?: string;
  readonly from?: string;
  readonly timers?: readonly { readonly dueAt: number; readonly name?: string; readonly message?: unknown }[];
  readonly outbox?: readonly OutboxItem[];
  /** Present if the outbox has more items than are shown. */
  readonly outboxCount?: number;
}

export interface Cells {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Parses `NAME/ID`; undefined for any other text. */
export function addressIn(text: string): EntityAddress | undefined {
  const [, name, id] = /^([\w-]+)\/(.+)$/s.exec(text) ?? [];
  return name === undefined || id === undefined ? undefined : { name, id };
}

export function pathOf({ name, id }: EntityAddress, revision?: number): string {
  return `/v1/entities/${name}/${encodeURIComponent(id)}${revision === undefined ? '' : `?revision=${revision}`}`;
}

export function idsPath(query: Record<'name' | 'prefix' | 'cursor', string>): string {
  return `/v1/entity-ids?${new URLSearchParams(query).toString()}`;
}

/** Reads up to `count` revisions, the oldest first. @param read returns undefined for a revision that is not kept. */
export async function readHistory(
  newest: ShownRevision,
  count: number,
  read: (revision: number) => Promise<ShownRevision | undefined>,
): Promise<readonly ShownRevision[]> {
  const found = [newest];
  for (let later = newest; later.revision > 0 && found.length < count;) {
    const older = await read(later.follows ?? later.revision - 1);
    if (older === undefined) break;
    found.unshift(older);
    later = older;
  }
  return found;
}

/** The partitions that none of the answering nodes leads. */
export function uncheckedPartitions(answers: readonly StuckAnswer[]): readonly number[] {
  const led = new Set(answers.flatMap(({ partitions }) => partitions));
  const all = Array.from({ length: answers[0]?.hashedPartitions ?? 0 }, (_, i) => i + 1);
  return all.filter((partition) => !led.has(partition));
}

export const jsonOf = (value: unknown): string => JSON.stringify(value) ?? '';
export const timeOf = (ms: number): string => new Date(ms).toISOString();

export function revisionText({ revision, version, now }: ShownRevision): string {
  return `revision ${revision}, version ${version}, at ${timeOf(now)}`;
}

export function timerTable({ timers = [] }: ShownRevision): Cells {
  return {
    head: ['timer', 'due', 'message'],
    rows: timers.map(({ name = '', dueAt, message }) => [name, timeOf(dueAt), jsonOf(message)]),
  };
}

export function outboxTable({ outbox = [] }: Pick<ShownRevision, 'outbox'>): Cells {
  return {
    head: ['outbox', 'kind', 'to', 'stuck because'],
    rows: outbox.map(({ id, kind, to, error = '' }) => [id, kind, to, error]),
  };
}

export function hiddenOutboxText({ outbox = [], outboxCount = 0 }: ShownRevision): string {
  return `${outboxCount - outbox.length} more are not shown.`;
}

export function historyTable(revisions: readonly ShownRevision[]): Cells {
  return {
    head: ['revision', 'time', 'from', 'message', 'reply'],
    rows: revisions.map(({ revision, now, from = '', message, reply, error }) => [
      `${revision}`,
      timeOf(now),
      from,
      jsonOf(message),
      error === undefined ? jsonOf(reply) : `fails: ${error}`,
    ]),
  };
}

export function stuckTable(stuck: StuckAnswer['stuck']): Cells {
  return {
    head: ['from', 'message', 'kind', 'to', 'stuck because'],
    rows: stuck.map(({ from, id, kind, to, error = '' }) => [from, id, kind, to, error]),
  };
}
