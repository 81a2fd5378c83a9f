import { describe, expect, it } from 'vitest';
import { createLedger, type Ledger } from '../../../../sim/store/operator/ledger.js';

function ledgerWithClock(): Ledger & { passMs(ms: number): void } {
  let nowUs = 0;
  return { ...createLedger(() => nowUs), passMs: (ms) => void (nowUs += ms * 1_000) };
}

describe('a lease', () => {
  it('still counts after a restore', () => {
    const ledger = ledgerWithClock();
    const backup = ledger.kept();
    ledger.expectLease('job', 'first')(1_000);
    ledger.restored(backup);
    ledger.passMs(900);

    expect(() => ledger.expectLease('job', 'second')(1_000)).toThrow(
      'the lease of first lasts another 98 ms',
    );
  });

  it('counts from the request, and ends with its time or when its holder lets go', () => {
    const ledger = ledgerWithClock();
    const granted = ledger.expectLease('job', 'first');
    ledger.passMs(600);
    granted(1_000);
    ledger.passMs(400);
    ledger.expectLease('job', 'second')(1_000);

    ledger.letGo('job', 'first');
    expect(() => ledger.expectLease('job', 'third')(1_000)).toThrow('the lease of second');
    ledger.letGo('job', 'second');
    expect(() => ledger.expectLease('job', 'third')(1_000)).not.toThrow();
  });
});

describe('a number', () => {
  it('must exceed those from before its request, but not those of concurrent requests', () => {
    const ledger = ledgerWithClock();
    const [slow, fast] = [ledger.expectHigher('the token'), ledger.expectHigher('the token')];
    fast(8);
    slow(7);

    expect(() => ledger.expectHigher('the token')(8)).toThrow('the token is 8, but a client got 8');
  });
});

describe('a restore', () => {
  function restoredLedger(): Ledger {
    const ledger = ledgerWithClock();
    ledger.expectWrite('a', 'kept')(4);
    const backup = ledger.kept();
    ledger.expectWrite('a', 'lost')(5);
    ledger.restored(backup);
    return ledger;
  }

  it('may lose the writes after its backup, but not their revisions', () => {
    const ledger = restoredLedger();

    ledger.expectRead('a')({ revision: 4, value: 'kept' });

    expect(() => ledger.expectWrite('a', 'new')(5)).toThrow('the revision of "a" is 5');
  });

  it.each([
    [undefined, 'is missing, but revision 4 was acknowledged'],
    [{ revision: 3, value: 'older' }, 'but revision 4 was acknowledged'],
    [{ revision: 4, value: 'other' }, 'but that revision was "kept"'],
  ])('must keep the writes before it: %j', (found, words) => {
    expect(() => restoredLedger().expectRead('a')(found)).toThrow(words);
  });
});
