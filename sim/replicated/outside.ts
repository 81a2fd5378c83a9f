/** The simulated host of effects. It gives the leaders' attempts to the fakes, with the faults that entities meet too. */

import { utf8Bytes, utf8Text } from '../../core/data/utf8.js';
import type { EffectCall } from '../../core/replicated/agenda.js';
import { effectsFrom, runningAttempts } from '../../core/replicated/calls.js';
import type { AttemptReport } from '../../core/replicated/protocol.js';
import type { ReplicatedState } from '../../core/replicated/state.js';
import type { FailureOptions } from '../system/accept.js';
import type { Outcome } from '../system/outcome.js';
import { SharedKeys } from '../system/shared-keys.js';
import { createFakes } from '../system/fakes.js';
import { AUTHORED } from '../world/authored.js';
import type { ReplicatedOutside, TestedCode } from './definition.js';
import { PURE } from './model.js';

export interface OutsideHost {
  readonly seed: number;
  readonly accept: FailureOptions['accept'];
  isCalm(): boolean;
  /** In the time of the user's code. */
  later(ms: number, call: () => void): void;
  reach(feature: string): void;
  tell(step: string, again?: () => unknown): void;
}

export interface Outside extends ReplicatedOutside {
  fakeStates(): readonly unknown[];
  /** Begins the attempts that are new in `after`. */
  follow(
    before: ReplicatedState | undefined,
    after: ReplicatedState,
    report: (attempt: AttemptReport) => void,
  ): void;
  /** Ends the faults, and lets all attempts that are on their way arrive. Their reports are lost. */
  finish(): void;
  /** Makes a whole attempt at once, after the run. */
  attempt(call: EffectCall): AttemptReport['outcome'];
  outcome(): Outcome;
}

export function createOutside(code: TestedCode, host: OutsideHost): Outside {
  const underWay = new Set<() => void>();
  let isOver = false;
  // All versions talk to one service, so they share the newest fake of each name.
  const effects = new Map(effectsFrom(code).map((effect) => [effect.name, effect]));
  const keys = new SharedKeys([...effects.values()], host.accept);
  const fakes = createFakes([...effects.values()], {
    seed: host.seed,
    properties: { pure: PURE, succeeds: AUTHORED },
    isCalm: () => isOver || host.isCalm(),
    reach: (feature) => host.reach(feature),
    changed: (step, again) => host.tell(step, again),
    later(ms, call) {
      if (isOver) return call();
      underWay.add(call);
      host.later(ms, () => underWay.delete(call) && call());
    },
    narrator: {
      attempted: ({ effect }, number, fault) => host.tell(`attempt ${number} of ${effect} ${fault}`),
      received: () => undefined,
    },
  });

  function begin({ to, input, key }: EffectCall, end: (outcome: AttemptReport['outcome']) => void): void {
    const call = { effect: to, input: utf8Bytes(input), key };
    keys.see(call);
    fakes.attempt({
      ...call,
      end: (outcome) => end(outcome instanceof Uint8Array ? (utf8Text(outcome) as string) : outcome),
    });
  }

  return {
    fake: ({ name }) => fakes.stateOf(name) as never,
    fakeStates: () => [...effects.keys()].map((name) => fakes.stateOf(name)),
    outcome: () => keys.outcome(),
    follow(before, after, report) {
      if (before?.lead?.calls === after.lead?.calls) return;
      const known = runningAttempts(before?.lead);
      for (const [name, { call, failures }] of runningAttempts(after.lead))
        if (!known.has(name)) begin(call, (outcome) => isOver || report({ id: call.id, failures, outcome }));
    },
    finish() {
      isOver = true;
      for (const call of underWay) call();
      underWay.clear();
    },
    attempt(call) {
      let result: AttemptReport['outcome'] = { reason: 'the attempt is lost' };
      begin(call, (outcome) => (result = outcome));
      return result;
    },
  };
}
