import { expect, it } from 'vitest';

import { groupId, logIndex, type Command } from '../../../core/index.js';
import { entryOf } from '../../../core/operations/stored-forms.js';
import { applyEntry, EMPTY_PARTITION } from '../../../core/partition/partition.js';
import { expiriesOfEntry, type KeyChange } from '../../../core/watches/change.js';
import { newResumption, receiveFrame } from '../../../core/watches/resume.js';
import { defined } from '../../support/defined.js';

const SET = { type: 'Set', key: 'k', value: null, flags: 1, compareValue: null, compareRevision: 0 };

function setAt(index: number, fields: object = {}) {
  const stampedAt = { node: 1, wall: index * 1_000, counter: 0 };
  const operation = { ...SET, expiresMs: 10 };
  return entryOf({ requestId: `r${index}`, basis: 0, stampedAt, operation, ...fields } as Command);
}

/** The expiries of an entry that ends the time to live from the entry `armedAt`, and then sets the key again. */
function expiriesWith(armedAt: number): readonly KeyChange[] {
  const before = applyEntry(EMPTY_PARTITION, logIndex(1), setAt(1), 100).state;
  const entry = setAt(2, { tellsExpiries: true, lapsed: [{ space: 'key', name: 'k', armedAt, agoMs: 990 }] });
  const { afterExpiries } = applyEntry(before, logIndex(2), entry, 100);
  return expiriesOfEntry(groupId(1), entry, before, defined(afterExpiries));
}

it('an expiry has the revision that ends and the time at which it was due, although its entry sets the key again', () => {
  expect(expiriesWith(1)).toMatchObject([
    { kind: 'expired', key: 'k', revision: 0, index: 2, commitTimestamp: { wall: 1_010 } },
  ]);
});

it('an expiry of an earlier time to live is no change', () => {
  expect(expiriesWith(7)).toEqual([]);
});

it('a client that resumes between an expiry and the write of the same entry gives each once', () => {
  const expiry = defined(expiriesWith(1)[0]);
  const write: KeyChange = { ...expiry, kind: 'set', revision: 1 };
  const resumption = newResumption();

  const given = [expiry, expiry, write].map((frame) => receiveFrame(resumption, frame));

  expect(given).toEqual([expiry, undefined, write]);
});
