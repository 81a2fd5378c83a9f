/**
 * Names that a release exported from `wavetank/client` and that are not part of the supported API. They keep working. Do not add
 * names here.
 */

export { /** @deprecated */ READ_MODES } from '../../core/operations/key-value-command.js';
export { /** @deprecated */ LockCode } from '../../core/operations/lock-command.js';
export { /** @deprecated */ SequenceCode } from '../../core/operations/sequence-command.js';
export { /** @deprecated */ clientOver } from './client.js';
export type {
  /** @deprecated Use `ClusterRequest`. */ ClusterRequest as ClusterAsk,
} from './cluster-client.js';
export type { /** @deprecated */ ConnectionOptions } from './common/http-connections.js';
export type {
  /** @deprecated */ spaceOf,
  /** @deprecated */ modeOf,
  /** @deprecated */ readFields,
  /** @deprecated */ setOperation,
} from './key-options.js';
export type { /** @deprecated */ createKeys } from './keys.js';
export type {
  /** @deprecated */ AcquiredLock,
  /** @deprecated */ acquiredLock,
  /** @deprecated */ refusedLock,
} from './lock-handle.js';
export type { /** @deprecated */ createManyKeys } from './many-keys.js';
export type { /** @deprecated */ createRanges } from './ranges.js';
export { /** @deprecated */ type NodeReport, /** @deprecated */ askStatus } from './status-client.js';
