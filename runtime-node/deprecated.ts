/** Names that a release exported from `wavetank/runtime-node` and that are not part of the supported API. They keep working. Add none. */

export type { /** @deprecated */ Decoded } from '../core/data/decoded.js';
export { /** @deprecated */ decodeSafely } from './host/codec.js';
export {
  /** @deprecated Use `HostEnvironment`. */ type HostEnvironment as Senses,
  /** @deprecated */ monotonicOrigin,
  /** @deprecated */ realEnvironment as machineSenses,
} from './host/environment.js';
export type {
  /** @deprecated */ StoragePort,
  /** @deprecated */ WriteListener,
  /** @deprecated */ TransportPort,
} from './host/host.js';
export type { /** @deprecated */ PageOptions } from './store/live/live-server.js';
export type {
  /** @deprecated */ HealthStatus,
  /** @deprecated */ ServerStatus,
} from './protocol/server-status.js';
export { /** @deprecated */ recordingFiles } from './recorder/files.js';
export type { /** @deprecated */ RecordOptions } from './recorder/options.js';
export { /** @deprecated */ FolderDamaged } from './storage/damage.js';
export { /** @deprecated */ type DiskSpace, /** @deprecated */ diskSpaceOf } from './storage/disk-space.js';
export {
  /** @deprecated */ FORMAT_VERSION,
  /** @deprecated */ type DataIdentity,
} from './storage/identity.js';
export {
  /** @deprecated */ openData,
  /** @deprecated */ type OpenDataOptions,
  /** @deprecated */ type OpenedData,
} from './storage/open-data.js';
export type { /** @deprecated */ Storage, /** @deprecated */ PinnedStorage } from './storage/open.js';
export { /** @deprecated */ setAside } from './storage/set-aside.js';
export type { /** @deprecated */ S3Options } from './store/backups/options.js';
export type { /** @deprecated */ TracingOptions } from './store/observe/tracing.js';
export {
  /** @deprecated */ formatAddress,
  /** @deprecated */ parseAddress,
  /** @deprecated */ isEverywhere,
} from './support/address.js';
export { /** @deprecated */ LOG_LEVELS, /** @deprecated */ type LogLevel } from './support/log-level.js';
export { /** @deprecated */ SILENT_LOG, /** @deprecated */ type LogFields } from './support/log.js';
export { /** @deprecated */ packageVersion } from './support/version.js';
export type { /** @deprecated */ NodeAuth } from './transport/node-auth.js';
export {
  /** @deprecated */ type Transport,
  /** @deprecated */ MAX_FRAME_BYTES,
} from './transport/transport.js';
export type { /** @deprecated */ MessageOrder } from './transport/options.js';
