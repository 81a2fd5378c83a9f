import { describe, expect, it } from 'vitest';
import { groupId, logIndex } from '../../../core/machine/units.js';
import { NO_MARK, parseMark, textOfMark, type Mark } from '../../../core/operations/mark.js';
import { MarkedCall, Marks, type Destination } from '../../../core/operations/marked-call.js';

const at = (index: number, group = 1): Mark => ({ group: groupId(group), index: logIndex(index) });
const to = (key?: string): Destination => ({ hashedTo: () => groupId(1), key });
const refused = (mark: Mark) => ({ mark, partitions: 4, isTooOld: true, isUnexecuted: true });

function start(known: Mark = at(10)) {
  const clock = { ms: 0 };
  const marks = new Marks(() => clock.ms);
  const learn = (mark: Mark, key?: string) => marks.learn(to(key), NO_MARK, { mark, partitions: 4 });
  if (known !== NO_MARK) learn(known);
  return { clock, marks, learn, call: new MarkedCall(marks, to()) };
}

describe('a call', () => {
  it('of a fresh client may lose any number of answers before it has a mark', () => {
    const { call } = start(NO_MARK);

    const sent = [call.send(), call.send()];

    expect(sent).toEqual([NO_MARK, NO_MARK]);
    expect(call.ended(NO_MARK, refused(at(99)))).toBe('renewed');
    expect(call.send()).toEqual(at(99));
  });

  it('takes a fresh mark if its only attempt was not executed', () => {
    const { call } = start();

    expect(call.ended(call.send(), refused(at(99)))).toBe('renewed');
    expect(call.send()).toEqual(at(99));
  });

  it('keeps its mark while an attempt is in doubt, and ends when that mark is too old', () => {
    const { call, learn } = start();
    call.send();
    learn(at(50));

    const second = call.send();

    expect(second).toEqual(at(10));
    expect(call.ended(second, refused(at(99)))).toBe('forgotten');
  });

  it('goes on from the position before its only attempt, and from no later one', () => {
    const { call } = start();
    const inDoubt = (sentAfter: Mark) => ({ ...refused(at(99)), isUnexecuted: false, sentAfter });

    expect(call.ended(call.send(), inDoubt(at(40)))).toBeUndefined();
    const second = call.send();

    expect(second).toEqual(at(40));
    expect(call.ended(second, inDoubt(at(90)))).toBe('forgotten');
  });
});

describe('the marks of a client', () => {
  it('are not used after a long pause', () => {
    const { marks, clock } = start();

    clock.ms = 60_000;

    expect(marks.markFor(to())).toBe(NO_MARK);
  });

  it('follow the ranges that answers have shown', () => {
    const { marks, learn } = start();

    learn(at(20, 7), 'k/m');
    learn(at(21, 7), 'k/g');
    learn(at(30, 8), 'k/t');

    const groups = ['k/a', 'k/g', 'k/p', 'k/z', 'other/z'].map((key) => marks.markFor(to(key)).group);
    expect(groups).toEqual([1, 7, 7, 8, 1]);
  });
});

it('a mark is read from its text, and from nothing else', () => {
  expect(parseMark(textOfMark(at(12, 3)))).toEqual(at(12, 3));
  for (const text of ['', '3', '3.', '-3.1', '3.1.2', `3.${'9'.repeat(16)}`, 3.1])
    expect(parseMark(text)).toBeUndefined();
});
