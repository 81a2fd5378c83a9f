/**
 * The drafts through which the handlers of actors and fakes change their states. An earlier state never changes.
 *
 * Immer makes the next state, and its functions such as `current` and `original` work on these drafts. But a handler gets a proxy in
 * front of each draft of immer, because those alone lose data without an error:
 *
 * - They give out a `Date`, bytes and the keys of a `Map` as they are, so a change in place goes into the earlier state.
 * - Their `Map` and `Set` look empty to `structuredClone`. It refuses a proxy.
 */

import { current, enableMapSet, Immer, isDraft, original } from 'immer';
import { copyOf } from './copies.js';
import { proxyOf } from './draft-proxy.js';
import { checkMembers, createView, storeLoans, type Session } from './draft-view.js';

enableMapSet();

/** Nothing is frozen: that would cost a walk through every new state. */
const immer = new Immer({ autoFreeze: false });

export interface OpenDraft {
  readonly draft: object;
  /** The next state. It is the earlier one if nothing has changed. The draft cannot be used afterwards. */
  finish(): unknown;
}

export function openDraft(state: object): OpenDraft {
  const session: Session = { lenders: [], isOver: false, proxyOf };
  const root = createView(session, immer.createDraft(state));
  return {
    draft: root.proxy,
    finish() {
      for (const view of session.lenders.splice(0)) {
        checkMembers(view);
        storeLoans(view);
      }
      const next: unknown = immer.finishDraft(root.draft);
      session.isOver = true;
      return next;
    },
  };
}

/** The value as it is now, without drafts. No later change of the handler reaches it. It may share parts with the earlier state. */
export function withoutDrafts<Value>(value: Value): Value {
  return copyOf(value, snapshotOf);
}

function snapshotOf(part: object): object | undefined {
  if (!isDraft(part)) return undefined;
  const now = current(part);
  // `current` does not copy the dates and bytes that the handler holds.
  return now === original(part) ? now : copyOf(now);
}

/** Adds the remedy to an error of `structuredClone`, whose own text names no cause. */
export function withCloneRemedy(thrown: unknown): unknown {
  if (!(thrown instanceof Error) || thrown.name !== 'DataCloneError') return thrown;
  return new TypeError(
    `${thrown.message} A part of the state is a draft, which structuredClone cannot copy: write structuredClone(current(part)), with \`current\` of the package immer`,
    { cause: thrown },
  );
}
