/**
 * A restore takes the entities back, but no outside service. So a service may have acted on a call that the restored entities have
 * not made, and no application can keep its properties over that. Once they have made each such call again, the services have got
 * nothing that was not asked for. Then all properties must hold, and a call that has acted twice breaks them.
 */

import { utf8Text } from '../../../core/data/utf8.js';
import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import type { Fakes } from '../../system/fakes.js';
import type { Commit } from './commits.js';
import type { Histories } from './histories.js';
import { sentBy } from './mail-rules.js';

/** The outside services at one moment. */
export interface Outside {
  readonly states: ReadonlyMap<string, unknown>;
  readonly isQuiet: boolean;
}

export interface LostCalls {
  /** Call it after `histories` has got the commit. */
  committed(commit: Commit): void;
  /** The run goes back to its first commits. */
  restored(commits: number): void;
  /** Whether a restore has lost a call that was not made again. */
  hasSome(): boolean;
  /** The services at the time of a backup that has these commits of each entity. Undefined if it lacks a call that was made by then. */
  outsideAt(cut: ReadonlyMap<string, Commit>): Outside | undefined;
}

interface Moment extends Outside {
  readonly commit: Commit;
  /** Names each call of an effect that the commit has made, by its entity, effect and input. */
  readonly calls: readonly string[];
}

export function createLostCalls(histories: Histories, fakes: Pick<Fakes, 'states' | 'isQuiet'>): LostCalls {
  const moments: Moment[] = [];
  const lost: string[] = [];
  return {
    committed(commit) {
      const before = histories.of(commit.key)[commit.revision - 1]?.record ?? NO_ENTITY_RECORD;
      const calls = sentBy(before, commit.record)
        .filter(({ kind }) => kind === 'effect')
        .map(({ to, message }) => JSON.stringify([commit.key, to, utf8Text(message)]));
      for (const call of calls) if (lost.includes(call)) lost.splice(lost.indexOf(call), 1);
      moments.push({ commit, calls, states: fakes.states(), isQuiet: fakes.isQuiet() });
    },
    restored: (commits) => void lost.push(...moments.splice(commits).flatMap(({ calls }) => calls)),
    hasSome: () => lost.length > 0,
    outsideAt(cut) {
      const isInCut = ({ commit }: Moment): boolean =>
        commit.revision <= (cut.get(commit.key)?.revision ?? -1);
      const until = moments.slice(0, moments.findLastIndex(isInCut) + 1);
      return until.every((each) => each.calls.length === 0 || isInCut(each)) ? until.at(-1) : undefined;
    },
  };
}
