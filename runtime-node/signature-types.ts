/** The other types that the signatures of `wavetank/runtime-node` name. A project with `declaration` must be able to name them too. */

export type { RetentionPolicy } from '../core/backup/retention.js';
export type { StoragePort, TransportPort, WriteListener } from './adapter/host/host.js';
export type { ClientLimitName, ClientLimits } from './service/http/limits.js';
export type { ProcessOptions } from './service/machines/process-options.js';
export type { PageOptions } from './service/live/live-server.js';
export type { MemberStatus } from './adapter/support/member-answers.js';
export type { ServerStatus } from './store/protocol/server-status.js';
export type { RecordOptions } from './adapter/recorder/options.js';
export type { DataIdentity } from './adapter/storage/identity.js';
export type { Storage } from './adapter/storage/open.js';
export type { FormerKeys, S3Options, S3Settings, StoreOptions } from './store/backups/options.js';
export type { TracingOptions } from './store/observe/tracing-options.js';
export type { Balancing, ThreadOptions } from './store/threads/options.js';
export type { LogLevel } from './adapter/support/log-level.js';
export type { LogFields } from './adapter/support/log.js';
export type { TlsFiles, TlsIdentity } from './adapter/tls/server-certificate.js';
export type { NodeAuth } from './adapter/transport/node-auth.js';
export type { MessageOrder } from './adapter/transport/options.js';
export type { Transport } from './adapter/transport/transport.js';
