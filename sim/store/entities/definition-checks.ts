/** Validates the options of `entitySystem`. The types say the same, but JavaScript users have none. */

import { byName, problemWithFields } from '../../../core/machine/definition-fields.js';
import { isEntity } from '../../../core/machine/entity.js';
import { ANY } from '../../../core/machine/known-options.js';
import { FLAG, FUNCTION, mustBe, NUMBER } from '../../../core/machine/value-checks.js';
import { FAILURE_FIELDS } from '../../system/accept.js';
import { CHECK_FIELDS } from '../../system/checks.js';

const OPTIONS = {
  previous: [mustBe('what defineEntity or defineWorkflow gave', isEntity)],
  ...CHECK_FIELDS,
  kinds: byName('a list of kinds for each entity', ANY),
  operations: NUMBER,
  mayFail: FLAG,
  cancels: FLAG,
  timeLimit: FUNCTION,
  ...FAILURE_FIELDS,
};
const PLACES = {
  'Put it into the definition of the entity': ['invariant', 'invariants', 'messages', 'callers'],
  'Its checks are `always`, `eventually`, `sometimes` and `atEnd`': ['never', 'properties', 'checks'],
  'Give it to `check`, or to the command': ['seeds', 'profile'],
};

export function problemWithSystemOptions(options: unknown): string | undefined {
  return problemWithFields(options, OPTIONS, PLACES);
}
