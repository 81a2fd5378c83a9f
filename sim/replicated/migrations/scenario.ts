/** Converts the settings of a replicated service's scenarios of releases 0.6.0 and 0.7.0. They chose cluster versions that no node has any more. */

import { withConverted, withoutFields, type Stored } from '../../scenario/migrations/stored.js';

/** The value 0 turned these off. They get the defaults. */
const SAFEGUARDS = ['minAppendFallbackMs', 'healthyAfterMs'];

export function withCurrentSettings(scenario: Stored): Stored {
  return withConverted(scenario, 'settings', (settings) =>
    withConverted(withoutFields(settings, ['resultsAtMs', 'finalizedAtMs']), 'tuning', (tuning) =>
      withoutFields(tuning, ['hasMarks', ...SAFEGUARDS.filter((name) => tuning[name] === 0)]),
    ),
  );
}
