/** Validates the fields of a definition for `defineProcesses`. The types have the same rules, but do not help users of plain JavaScript. */

import { byName, CHECKS, problemWithFields } from '../../../core/machine/definition-fields.js';
import { ANY, problemWith, REQUIRED } from '../../../core/machine/known-options.js';
import { FUNCTION, mustBe, NUMBER, TEXT, type Check } from '../../../core/machine/value-checks.js';
import { WATCHER_METHODS } from '../../../sim/tester/processes/watcher.js';
import { FAILURE_FIELDS } from '../../../sim/system/accept.js';
import { CHECK_FIELDS } from '../../../sim/system/checks.js';

/** The names that programs pass to `reach`, or checks by name. */
const GOALS: Check = (given, name) => problemWith(given, Array.isArray(given) ? [TEXT] : CHECKS, name);

const FIELDS = {
  name: TEXT,
  processes: byName('a program for each host', ANY),
  paceMs: NUMBER,
  finishWithinMs: NUMBER,
  ...FAILURE_FIELDS,
  ...CHECK_FIELDS,
  sometimes: GOALS,
  watch: mustBe(
    'a function that makes the watcher of one run, such as () => ({ note(fact) { … } })',
    (given) => given === null || typeof given === 'function',
  ),
  judge: FUNCTION,
  env: mustBe("a function such as () => ({ MODE: 'fast' })", (given) => typeof given === 'function'),
  variants: byName("variants by name, such as { bug: { about: '…', env: { BUG: '1' } } }", {
    about: TEXT,
    env: byName('variables by name', ANY),
  }),
  [REQUIRED]: ['name', 'processes'],
};
const PLACES = {
  'Give it to postgres()': ['never', 'observe', 'allow'],
  'Programs are checked by `always`, `eventually`, `sometimes` and `atEnd`': [
    ...['invariant', 'invariants', 'properties', 'checks'],
  ],
  'It is a method of what `watch` returns': WATCHER_METHODS,
  'Give it to each program or database in `processes`': ['faults', 'mayThrow', 'maxSteps', 'lagMs'],
  'Give it to httpClients(), and put that into `processes`': [
    'clients',
    'requests',
    'final',
    'retries',
    'recorded',
    'compare',
    'ignore',
  ],
  'Give it to `check`, or to the command': ['seeds', 'profile', 'variant'],
};

export function problemWithProcessFields(definition: unknown): string | undefined {
  return problemWithFields(definition, FIELDS, PLACES);
}
