/** The state and the commands of the page, independent of a browser. The host calls `approach` and `work` for as long as it has time. */

import type { Scenario } from '../scenario/scenario.js';
import type { Command, Position, Selection, View } from './protocol.js';
import type { Picture } from './run-frame.js';

export interface Session {
  /** The position that is shown first. */
  readonly start: Selection;
  /** The node that is selected first; by default node 1. */
  readonly firstNode?: number | undefined;
  /** Returns the new position, if the command moves it. @throws Error that says why nothing was changed. */
  handle(command: Command): Position | undefined;
  /** Does a small part of the work that is needed to show a position. Returns false if none was left. */
  approach(position: Position): boolean;
  /** Does a small part of the remaining work, and returns its description. Returns undefined if none was left. */
  work(): string | undefined;
  picture(view: View): Picture;
  /** The scenario of the shown branch. */
  scenario(): Scenario | undefined;
  /** The whole run as the text of an `Exported` source. @throws Error if it is too large, or its states are not known. */
  exported?(): string;
}
