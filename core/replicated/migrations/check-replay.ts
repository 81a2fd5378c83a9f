/** A start runs the entries of release 0.5.0 again. With another result, it would undo what clients were told. */

import { MissingCode } from '../code.js';
import { digestOf } from '../contents.js';
import { replicaOf } from '../leading.js';
import { beginSnapshot } from '../snapshots.js';
import type { Work } from '../state.js';

/**
 * @param digest that of the contents when the node had applied the same entries before.
 * @throws MissingCode
 */
export function checkReplay(work: Work, digest: number): void {
  const replica = replicaOf(work);
  if (digestOf(replica.contents) === digest) return;
  if (!work.state.tuning.acceptsOtherState)
    throw new MissingCode(
      `this code of "${work.code.name}" makes another state of the stored commands than the node had. Keep the earlier code as \`previous\`, and raise \`version\`; ` +
        'while you develop, delete the data folders. If the code has not changed, it is not pure: `wavetank sim` finds why, and WAVETANK_ACCEPT_OTHER_STATE=1 starts the node all the same',
    );
  work.state.storedApplied = 0;
  work.state.replica = { ...replica, differsSince: 0 };
  beginSnapshot(work, work.state.replica);
}
