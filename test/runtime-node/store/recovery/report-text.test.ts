import { expect, it } from 'vitest';

import type { RecoveryReport } from '../../../../core/recovery/plan.js';
import { reportText, tornText } from '../../../../runtime-node/store/recovery/report-text.js';

const textOf = (rest: object) =>
  reportText({
    ...{
      isComplete: false,
      folders: [],
      partitions: [],
      ranges: [],
      transactions: [],
      messages: [],
      uncheckedEntities: [],
      sequences: [],
    },
    ...rest,
  } as RecoveryReport);

const torn = (publishedAt: number) => ({
  transaction: 't',
  fate: 'torn',
  parts: [
    { group: 1, state: 'published', keys: ['a\u001b[2J\u009b'], publishedAt },
    { group: 2, state: 'lost', keys: [], publishedAt: 0 },
  ],
});

it('names the parts of a torn transaction, without the control characters of its keys', () => {
  expect(textOf({ transactions: [torn(4)] })).toContain(
    't: partition 1 keeps "a\\u001b[2J\\u009b"; partition 2 has lost its part\n',
  );
});

it('suggests --atomic only where a log can be cut', () => {
  expect([4, 0].map((index) => textOf({ transactions: [torn(index)] }).includes('--atomic'))).toEqual([
    true,
    false,
  ]);
});

it('names the messages in doubt, without control characters', () => {
  const messages = [{ fate: 'unanswered', id: 'm1', from: 'a/1', to: 'a/\n', message: '{"n":1}\u001b' }];

  expect(textOf({ messages, uncheckedEntities: ['a/2'] })).toMatch(
    /entity drop` \(1\):\n {2}m1 from "a\/1" to "a\/\\n" \{"n":1\}\\u001b\n\n.*history is removed \(1\):\n {2}"a\/2"/,
  );
});

it('shortens long lists', () => {
  const sequences = Array.from({ length: 25 }, (_, i) => ({ name: `l${i}`, from: 0, to: 9 }));

  expect(textOf({ sequences })).toContain('"l19": from 0 to at least 9\n  … and 5 more (--json lists all)\n');
});

it('refuses half a transaction, and names the choices that are left', () => {
  const report = { transactions: [torn(4)] } as unknown as RecoveryReport;

  expect(tornText(report, false)).toMatch(/with --atomic, or .* --allow-torn-transactions/);
  expect(tornText(report, true)).toMatch(/--atomic cannot take it back.* --allow-torn-transactions/);
  expect(tornText({ transactions: [] }, false)).toBeUndefined();
});
