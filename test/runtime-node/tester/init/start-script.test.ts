import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readStart } from '../../../../runtime-node/tester/init/start-script.js';

it.each([
  ['node my\\ app.js>log # starts it', { entry: 'my app.js', argv: [] }],
  ['tsc -w & (cd api\nnode .\\bin\\www)', { cwd: 'api', entry: './api/.\\bin\\www', leftOut: ['tsc -w'] }],
  ['A=$(git log | head) B=${C}d node a.js $E', { env: { A: '$(git log | head)', B: '${C}d' }, argv: ['$E'] }],
  ['node "a.js', { entry: undefined, leftOut: ['node "a.js'] }],
])('the script %j is split as a shell splits it', (script, expected) => {
  expect(readStart(script, {})).toMatchObject(expected);
});

it('any shell syntax can be read', () => {
  const script = fc.string({ unit: fc.constantFrom(...'a2 \n\\"\'`$(){}<>&|;#='.split('')), maxLength: 30 });

  fc.assert(
    fc.property(script, (text) => void expect(readStart(text, {}).argv).toBeInstanceOf(Array)),
    { seed: 1, numRuns: 500 },
  );
});
