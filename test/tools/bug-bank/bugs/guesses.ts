/** Mistakes in which Wavetank guesses what only the author knows. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('entities');

export const GUESSES: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/machine/definition-fields.test.ts': [
    bug(
      'misspelt-method-ignored',
      'the methods of a class are not checked, so `authorise` admits everybody',
      edit(
        'core/machine/definition-fields.ts',
        'problemWithOptions(fieldsOf(definition),',
        'problemWithOptions(definition,',
      ),
      edit('core/machine/entity.ts', '{ ...fieldsOf(definition) }', '{ ...definition }'),
    ),
    bug(
      'array-of-checks-taken',
      'checks in an array are taken, and named by their index',
      edit('core/machine/definition-fields.ts', ' || Array.isArray(given)', ''),
    ),
  ],
  'test/runtime-node/store/backups/counters.test.ts': [
    bug(
      'busy-lock-blames-a-holder',
      'after a restore, the client names a holder of a lock that nobody holds',
      edit('runtime-node/store/client/lock-grant.ts', 'reason: answer.reason', 'reason: undefined'),
    ),
  ],
  'test/core/entities/shape.test.ts': [
    bug(
      'entity-takes-other-shape',
      'an entity handles a state that lacks a field of `initial`',
      edit('core/entities/shape.ts', 'if (problem === undefined) return digest;', 'return digest;'),
    ),
    bug(
      'entity-refuses-own-shape',
      'an entity stops after its handler has deleted a field',
      edit('core/entities/shape.ts', 'record.shape === digest || ', ''),
    ),
  ],
  'test/core/replicated/admission.test.ts': [
    bug(
      'replicated-version-guessed',
      'a command without a version counts as the newest',
      edit(
        'core/replicated/converting.ts',
        '(version ?? 1) >= code.version',
        '(version ?? code.version) >= code.version',
      ),
    ),
    bug(
      'replicated-result-forged',
      'a client sends the result of an effect',
      edit('core/replicated/code.ts', 'code.schema === undefined && hasEffects(code)', 'false'),
    ),
  ],
  'test/core/replicated/results.test.ts': [
    bug(
      'replicated-default-key-dropped',
      'a full table forgets a key before its 24 hours',
      edit('core/replicated/proposing.ts', '? DEFAULT_KEY_MS :', '? undefined :'),
      edit(
        'core/replicated/deciding.ts',
        'return keys.table.bytes >',
        'return heading.keyMs !== undefined && keys.table.bytes >',
      ),
    ),
  ],
  'test/runtime-node/store/api/origins.test.ts': [
    bug(
      'entity-result-forged',
      'a client sends the result of a call to an entity without a schema',
      edit(
        'core/actors/hosted.ts',
        'if (entity === undefined) return operation;',
        'if (entity?.schema === undefined) return operation;',
      ),
    ),
  ],
  'test/sim/store/entities/restored-calls.test.ts': [
    bug(
      'restore-ends-the-checks',
      'no property is checked after a restore, so a second charge passes',
      edit('sim/store/entities/lost-calls.ts', 'if (lost.includes(call))', 'if (false)'),
    ),
    bug(
      'lost-call-fails-property',
      'a call that a restore has lost for good fails a correct application',
      edit('sim/store/entities/operator.ts', ' || host.hasLostCalls()', ''),
    ),
  ],
};
