import { describe, expect, it } from 'vitest';
import { createPutHistory } from './put-history.js';

describe('the check of the puts of a benchmark', () => {
  it.each([
    ['acknowledged puts in any order', [1, 0, 2], 2, []],
    ['an unanswered put that was applied', [0, undefined], 1, []],
    ['an unanswered put that was not applied', [0, undefined], 0, []],
    ['a lost put that another has followed', [0, 1, 1], 1, ['k: two puts were acknowledged with revision 1']],
    ['a lost last put', [0, 1], 0, ['k: revision 1 was acknowledged, but the key has 0']],
    ['a lost key', [0], undefined, ['k: revision 0 was acknowledged, but the key has -1']],
    ['a put that was applied twice', [0, 2], 2, ['k: 2 puts were sent, but the key has revision 2']],
  ])('judges %s', (_, answers, stored, problems) => {
    const history = createPutHistory();
    for (const revision of answers) history.record('k', revision);
    expect(history.problems(new Map(stored === undefined ? [] : [['k', stored]]))).toEqual(problems);
  });
});
