import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { openWorkplace } from './workplace.js';

it('gives a program the seed that a failure names', async () => {
  const workplace = await openWorkplace();
  onTestFinished(() => workplace.close());
  const program = "import fc from 'fast-check'; console.log(fc.sample(fc.nat(), 5).join());";

  expect(await workplace.runProgram(program, 7)).toEqual({
    code: 0,
    output: `${fc.sample(fc.nat(), { numRuns: 5, seed: 7 }).join()}\n`,
  });
});
