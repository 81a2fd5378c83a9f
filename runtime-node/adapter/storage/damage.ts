/** The error with which a node refuses to start on a damaged data folder. */

import { StartRefused } from '../support/start-refused.js';

/** The data in a folder are damaged. Nothing in it was changed. */
export class FolderDamaged extends StartRefused {
  constructor(
    readonly folder: string,
    /** The description of the damage, worded to follow "it is damaged: ". */
    readonly damage: string,
  ) {
    super(
      `the data folder ${folder} is damaged: ${damage}. Bring back an intact copy of the folder as it was when the node stopped. ` +
        'If there is none, restore a backup of the store (`wavetank restore`). On an empty or older folder, the node would lack ' +
        'writes and votes that it has acknowledged.',
    );
  }
}

/** LevelDB cannot be opened, but the log is intact. */
export class DatabaseDamaged extends FolderDamaged {}

export function damagedFolder(folder: string, what: string): FolderDamaged {
  return new FolderDamaged(folder, what);
}
