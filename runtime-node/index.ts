/** `wavetank/runtime-node`: starts a node, and has the parts that run a machine of your own on real sockets and disks. */

export type { Codec } from './adapter/host/codec.js';
export type { HostEnvironment } from './adapter/host/environment.js';
export { HostStopped, startHost, type Host, type HostOptions } from './adapter/host/host.js';
export {
  startMachineServer,
  type MachineServer,
  type MachineServerOptions,
} from './service/machines/server.js';
export { readRecording } from './adapter/recorder/files.js';
export type { SecurityFiles } from './service/security/security.js';
export { openStorage, type StorageOptions } from './adapter/storage/open.js';
export type { BackupOptions } from './store/backups/options.js';
export { KAHUNA_LIMITS } from './store/kahuna-limits.js';
export { startServer, type Server } from './store/server.js';
export type { ServerOptions } from './store/server-options.js';
export type { Address } from './adapter/support/address.js';
export { createLog, type Log } from './adapter/support/log.js';
export { StartRefused } from './adapter/support/start-refused.js';
export { openTransport } from './adapter/transport/transport.js';
export type { TransportOptions } from './adapter/transport/options.js';
export * from './client/index.js';
export type * from './signature-types.js';
