/** Where the records of an open data folder are: the log in its own files, or everything in LevelDB (`previous-format.ts`). */

import type { CachedFile } from './cached-file.js';
import type { DataIdentity } from './identity.js';
import type { LogWriter } from './log-writer.js';
import type { BatchStore, StateProgress } from './state-store.js';

export interface Layout {
  /** The random id of a folder that has log files. */
  readonly id?: string;
  readonly identity: DataIdentity;
  /** The file `wal/identity`, if the log has its own files. */
  readonly identityFile?: CachedFile;
  /** Whether a key is stored in LevelDB, and not in the log. */
  readonly isState: (key: string) => boolean;
  readonly store: BatchStore;
  readonly progress: StateProgress;
  /** The keys whose removal from LevelDB the log has recorded, but which a crash may have undone. The start removes them again. */
  readonly removedAgain: readonly string[];
  /** Whether the data folder's current format supports record files. */
  readonly hasRecordFiles: () => boolean;
  /** Raises the folder's format. The new format is durable no later than the next write. */
  raiseFormat(format: number): Promise<void>;
  /** Raises the format for good, without a record of the machine. Absent where the log is in LevelDB. */
  readonly finalize?: (format: number) => Promise<void>;
  /** Visits the live records that the start has read from the log files, and frees their values. It can be called only once. */
  takeLogged(visit: (key: string, bytes: Uint8Array) => void): void;
  /** @param settle resolves when all removals from LevelDB are durable. */
  openLog(settle: () => Promise<void>, keepsUnreadable: boolean): Promise<Omit<LogWriter, 'size'>>;
}
