/** The description of a setting, and the defaults for the host of any machine. */

export interface Tunable {
  /** The heading under which the reference lists it. */
  readonly section:
    | 'Raft and clocks'
    | 'Snapshots'
    | 'History'
    | 'Memory and disk'
    | 'Requests'
    | 'Entities'
    | 'Transactions'
    | 'Placement'
    | 'Key ranges'
    | 'Watches'
    | 'Client port';
  readonly default: number;
  /** The smallest value that makes sense; all are whole numbers. */
  readonly least: number;
  readonly most?: number;
  /** The setting tunes a protection that is always on. The refusal of 0 says so. */
  readonly isSafeguard?: true;
  readonly about: string;
}

export const DEFAULT_REQUEST_TIMEOUT_MS = 10_000;
export const DEFAULT_MAX_HEAP_PERCENT = 70;
export const DEFAULT_MIN_FREE_DISK_BYTES: number = 256 << 20;
