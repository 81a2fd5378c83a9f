/** Runs a generated workflow on the real handler of workflows, of this release or an earlier one, without a node. */

import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { isRepeatedLater, withOutbox, type handleMessage } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { idPrefix } from '../../../core/entities/message-ids.js';
import {
  LOST,
  NO_ENTITY_RECORD,
  type EntityRecord,
  type EntityTimer,
  type Outgoing,
} from '../../../core/entities/record.js';
import { entityKey, parseEntityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import type { Run } from '../../../core/workflows/run-state.js';
import type { Case } from './cases.js';
import { PART_MS, programOf, START_MS, type Definitions, type Deployed } from './program.js';
import type { RunView, World } from './world.js';

export interface Release extends Definitions {
  readonly handleMessage: typeof handleMessage;
}

export interface Engine extends World {
  /** Sends a signal while code is deployed that does not fit. @returns whether the run was listed as stuck meanwhile. */
  signalToWrongCode(run: string, signal: number): boolean;
  hasStuckRun(): boolean;
  /** Whether a run has had a journal. Only such a run keeps its replay in memory. */
  hadJournal(): boolean;
  upgrade(release: Release): void;
}

const { encode } = dataCodec();
const decode = <Value>(bytes: Uint8Array): Value => decodeOrThrow(dataCodec<Value>(), bytes, 'it');
const partOfCall = ({ timeoutMs, to }: Outgoing): number => timeoutMs ?? Number(parseEntityKey(to).id);
const partOfTimer = ({ dueAt }: EntityTimer): number => Math.floor((dueAt - START_MS) / PART_MS);
const isStuck = ({ timers }: EntityRecord): boolean => timers.some(({ error }) => error !== undefined);

/** @param restarts no message finds a replay in memory. */
export function createEngine(first: Release, given: Case, restarts: boolean): Engine {
  let release = first;
  let programs: Partial<Record<Deployed, ReturnType<typeof programOf>>> = {};
  let runs = new Map<
    string,
    { readonly record: EntityRecord; readonly events: readonly unknown[]; readonly deployed: Deployed }
  >();
  let count = 0;
  let hadJournal = false;
  const views = new Map<Uint8Array, RunView>();
  const recordOf = (id: string): EntityRecord => runs.get(id)?.record ?? NO_ENTITY_RECORD;
  const callsOf = (id: string): readonly Outgoing[] =>
    recordOf(id).outbox?.filter(({ next }) => next !== null) ?? [];
  const timersOf = (id: string): readonly EntityTimer[] =>
    recordOf(id).timers.filter(({ name = '' }) => /^\d/.test(name));

  function change(id: string, fields: object): void {
    runs.set(id, { record: NO_ENTITY_RECORD, events: [], deployed: 'first', ...runs.get(id), ...fields });
  }

  function handle(
    id: string,
    message: Uint8Array,
    more: Partial<EntityInput> = {},
    code?: Deployed,
  ): boolean {
    const { record: before = NO_ENTITY_RECORD, events = [], deployed = 'first' } = runs.get(id) ?? {};
    const types = (programs[code ?? deployed] ??= programOf(release, given, code ?? deployed));
    count += 1;
    const input = {
      id,
      message,
      types,
      wallMs: START_MS + count,
      ids: idPrefix(ZERO_TIMESTAMP, count),
      // The releases need it for their newest rules.
      ...{ hasRows: true },
    };
    const state = restarts ? (before.state?.slice() ?? null) : before.state;
    const record = release.handleMessage(types[0], { ...before, state }, { ...input, ...more });
    if (
      isRepeatedLater(record) ||
      (record.error !== '' && more.timer) ||
      record.outbox?.some(({ result }) => result)
    )
      throw new Error(`a message to ${id} is stuck: ${record.failure ?? record.error}`);
    hadJournal ||= record.journal !== undefined;
    if (record.state !== null) views.delete(record.state);
    const published = (record.events ?? [])
      .map(({ bytes }) => decode(bytes))
      .filter((event) => typeof event === 'number');
    change(id, { record, events: record.state === null ? [] : [...events, ...published] });
    if (record.error === '' && code === 'fixed') change(id, { deployed: code });
    if (code !== 'wrong') goOn(id);
    return record.error === '';
  }

  /** The schedule decides when a timer fires, so the time does not jump to it. */
  function fire(id: string, timer: EntityTimer | undefined): void {
    if (timer !== undefined) handle(id, timer.message, { timer: { ...timer, dueAt: 0 } });
  }

  function goOn(id: string): void {
    fire(
      id,
      recordOf(id).timers.find(({ name }) => name === 'go on'),
    );
  }

  function viewOf(id: string, state: Uint8Array): RunView {
    const known = views.get(state);
    if (known !== undefined) return known;
    const { status = '', output, warnings } = decode<Run>(state);
    const waits: Record<number, string> = {};
    for (const timer of timersOf(id)) waits[partOfTimer(timer)] = 'open';
    for (const item of callsOf(id)) {
      const how = item.deadline === undefined ? 'open' : item.deadline === LOST ? 'lost' : 'stopped';
      if (partOfCall(item) in waits) throw new Error(`${id} has two open calls for one step`);
      waits[partOfCall(item)] =
        item.kind === 'call' ? how : `${how} ${JSON.stringify(decode<{ list: unknown }>(item.message).list)}`;
    }
    const view = {
      status,
      output,
      waits,
      events: runs.get(id)?.events ?? [],
      isNotUndone: warnings?.notUndone !== undefined,
    };
    views.set(state, view);
    return view;
  }

  return {
    command: (id, command) => handle(id, encode(command)),
    resume: (id) => handle(id, encode({ resume: true }), {}, 'fixed'),
    erase: (id) => void handle(id, encode(null), { envelope: plainEnvelope('erase', '') }),
    signalToWrongCode(id, signal) {
      handle(id, encode({ signal }), {}, 'wrong');
      const wasStuck = isStuck(recordOf(id));
      goOn(id);
      return wasStuck;
    },
    end(id, part, value) {
      const call = callsOf(id).find((item) => partOfCall(item) === part);
      if (call === undefined)
        return fire(
          id,
          timersOf(id).find((timer) => partOfTimer(timer) === part),
        );
      // A large result moves the steps into the journal. The program ignores the text of an error.
      const message = encode(value ?? 'x'.repeat(part % 2 === 0 ? 600 : 1));
      const envelope = {
        ...plainEnvelope(value === undefined ? 'unknown' : 'result', call.id),
        from: call.kind === 'call' ? call.to : '',
      };
      handle(id, message, { envelope });
    },
    deliver() {
      for (;;) {
        const mail = [...runs].flatMap(([from, { record }]) =>
          (record.outbox ?? [])
            .filter(({ kind }) => kind === 'send')
            .map((item) => ({ from, item, to: parseEntityKey(item.to).id })),
        );
        const lines = mail.map(({ from, to }) => `${from} ${to}`);
        const next = mail[lines.indexOf(lines.toSorted()[0] as string)];
        if (next === undefined) return;
        const { from, to, item } = next;
        change(from, {
          record: withOutbox(recordOf(from), recordOf(from).outbox?.filter((other) => other !== item) ?? []),
        });
        const envelope = {
          ...plainEnvelope('send', idPrefix(ZERO_TIMESTAMP, count)),
          from: entityKey('w', from),
        };
        handle(to, item.message, { envelope });
      }
    },
    backUp() {
      const copy = new Map(runs);
      return () => void (runs = new Map(copy));
    },
    view: () =>
      Object.fromEntries(
        [...runs].flatMap(
          ([
            id,
            {
              record: { state },
            },
          ]) => (state === null ? [] : [[id, viewOf(id, state)]]),
        ),
      ),
    keyOf: (id, part) => callsOf(id).find((item) => partOfCall(item) === part)?.key,
    hasStuckRun: () => [...runs.values()].some(({ record }) => isStuck(record)),
    hadJournal: () => hadJournal,
    upgrade(next) {
      [release, programs] = [next, {}];
    },
  };
}
