/** Gives a session time to work, and answers the page with frames. It runs in a worker of the browser, or in `wavetank view`. */

import type { GalleryBug } from '../../../sim/page/gallery.js';
import { openSession, type StoreViews } from '../../../sim/page/open-session.js';
import { reasonOf } from '../../../sim/page/problems.js';
import type { Command, Frame, Position, View } from '../../../sim/page/protocol.js';
import type { Session } from '../../../sim/page/session.js';
import type { SourceReader } from '../../../sim/page/source.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { filledInRun, hidden } from '../../adapter/support/hiding.js';

export interface PageRequest {
  readonly command?: Command | { readonly type: 'Save' } | undefined;
  readonly view: View;
  /** The user is not waiting for this frame, so there is time for other work. */
  readonly isIdle: boolean;
}

export interface Reply {
  readonly frame?: Frame;
  readonly moveTo?: Position | undefined;
  /** After `Open`: the node to select. */
  readonly node?: number | undefined;
  readonly saved?: string;
  readonly error?: string;
}

const WORK_MS = 120;

/** A command that fails leaves the session as it was. */
export function createDriver(
  own?: AnySystem,
  gallery?: readonly GalleryBug[],
  reader?: SourceReader,
): (question: PageRequest, store: () => StoreViews) => Reply {
  let session: Session | undefined;
  // Without the user's system nothing is replayed, so the marks of private values can stay.
  const decode: typeof decodeText =
    own === undefined ? decodeText : (bytes) => filledInRun(decodeText(bytes));
  let progress: string | undefined;
  let hasReport = false;
  const answer = ({ command, view, isIdle }: PageRequest, store: () => StoreViews): Reply => {
    if (command?.type === 'Open') session = openSession(command, decode, store, own, gallery, reader);
    if (session === undefined) throw new Error('Nothing is open. Load the page again.');
    if (command?.type === 'Save')
      return { saved: hidden(`${JSON.stringify(session.scenario(), null, 2)}\n`) };
    let moveTo = command?.type === 'Open' ? session.start : command && session.handle(command);
    const position = moveTo ?? view.position;
    const endsAt = performance.now() + WORK_MS;
    let isReached: boolean;
    do isReached = !session.approach(position);
    while (!isReached && performance.now() < endsAt);
    if ((command !== undefined && command.type !== 'Report') || !isReached) progress = 'Computing the states';
    while (isIdle && isReached) {
      progress = session.work();
      if (progress === undefined || performance.now() >= endsAt) break;
    }
    let picture = session.picture({ ...view, position });
    // The failure of a recording is found in the background. A user who still looks at the beginning is taken there.
    if (isIdle && !hasReport && picture.run?.report !== undefined && picture.atUs === 0) {
      moveTo = session.start;
      picture = session.picture({ ...view, position: moveTo });
    }
    hasReport = picture.run?.report !== undefined;
    const node = command?.type === 'Open' ? session.firstNode : undefined;
    return { moveTo, node, frame: { ...picture, isReached, progress } };
  };
  return (question, store) => {
    try {
      return answer(question, store);
    } catch (error) {
      return { error: reasonOf(error) };
    }
  };
}
