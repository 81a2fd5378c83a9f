/** The committed records of every entity in a run, and the code that wrote them. */

import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { present } from '../../../core/machine/assert.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { withSteps, type NarrationListener } from '../../system/narration.js';
import { PropertyBroken } from '../../world/state.js';
import type { Commit } from './commits.js';
import { showEncoded, showStep } from './handlers.js';

export interface Histories {
  /** All commits, by the key of the entity and then by revision. */
  readonly all: ReadonlyMap<string, readonly Commit[]>;
  of(key: string): readonly Commit[];
  /** Adds a commit, and returns the record on which it builds. */
  add(commit: Commit): EntityRecord;
  /** Forgets all commits. */
  clear(): void;
  /** All versions of the entity, the oldest first. */
  codesOf(key: string): readonly Entity[];
  /** The version of the entity's code that wrote a record. For an empty record it is the oldest version. */
  codeOf(key: string, record: EntityRecord): Entity;
  /** Whether the entity had no state in this revision or a later one, so that its key may have expired. */
  wasRemovable(key: string, revision: number): boolean;
  /** Runs `check`. If it throws `PropertyBroken`, adds the entity's last messages and its state to the error's text. */
  about(key: string, check: () => void): void;
}

export const STEPS_SHOWN = 12;

/** @param versions the entities of each version of the nodes, the oldest first. */
export function createHistories(
  versions: readonly (readonly Entity[])[],
  speedUp: number,
  listener?: NarrationListener,
): Histories {
  const all = new Map<string, Commit[]>();
  const historyOf = (key: string): Commit[] => all.get(key) ?? [];
  const codes = new Map(
    versions.flat().map(({ name }) => [name, versions.flatMap((types) => entityNamed(types, name) ?? [])]),
  );
  const codesOf = (key: string): readonly Entity[] => codes.get(parseEntityKey(key).name) ?? [];
  const codeOf = (key: string, record: EntityRecord): Entity =>
    present(
      codesOf(key).find(({ version }) => version >= record.version),
      () => `no code can have written ${key}`,
    );

  function about(key: string, check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof PropertyBroken)) throw error;
      const history = historyOf(key);
      const start = history[0]?.record.now ?? 0;
      const steps = history
        .slice(-STEPS_SHOWN)
        .map(
          ({ revision, record }) =>
            `${String(revision).padStart(6)} ${String((record.now - start) * speedUp).padStart(9)} ms  ${showStep(codeOf(key, record), record)}`,
        );
      const last = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      const state = `  state  ${showEncoded(codeOf(key, last), last.state, 600)}`;
      throw new PropertyBroken(
        error.property,
        withSteps(listener, `${describeEntityKey(key)}: ${error.message}`, [...steps, state]),
      );
    }
  }

  return {
    all,
    of: historyOf,
    codesOf,
    codeOf,
    about,
    clear: () => all.clear(),
    add(commit) {
      const history = historyOf(commit.key);
      const last = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      history.push(commit);
      all.set(commit.key, history);
      // The key of an entity without a state may have expired.
      const mayHaveExpired = last.state === null && last.outbox === undefined && last.timers.length === 0;
      return mayHaveExpired && !continues(last, commit.record) ? NO_ENTITY_RECORD : last;
    },
    wasRemovable: (key, revision) =>
      historyOf(key).some((commit) => commit.revision >= revision && commit.record.state === null),
  };
}

/**
 * Whether a new record continues `last`, the record of an entity without a state. If not, the entity's key had expired in
 * between, and its counters began again.
 */
function continues(last: EntityRecord, { timersSet, timers, state, version }: EntityRecord): boolean {
  return (
    timersSet >= last.timersSet &&
    timers.every(({ number }) => number > last.timersSet) &&
    (state !== null || version >= last.version)
  );
}
