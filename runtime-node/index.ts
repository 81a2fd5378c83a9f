/** `wavetank/runtime-node`: starts a node, and has the parts that run a machine of your own on real sockets and disks. */

export type { Codec } from './host/codec.js';
export type { HostEnvironment } from './host/environment.js';
export { HostStopped, startHost, type Host, type HostOptions } from './host/host.js';
export { startMachineServer, type MachineServer, type MachineServerOptions } from './machines/server.js';
export { readRecording } from './recorder/files.js';
export type { SecurityFiles } from './security/security.js';
export { openStorage, type StorageOptions } from './storage/open.js';
export type { BackupOptions } from './store/backups/options.js';
export { KAHUNA_LIMITS } from './store/kahuna-limits.js';
export { startServer, type Server } from './store/server.js';
export type { ServerOptions } from './store/server-options.js';
export type { Address } from './support/address.js';
export { createLog, type Log } from './support/log.js';
export { StartRefused } from './support/start-refused.js';
export { openTransport } from './transport/transport.js';
export type { TransportOptions } from './transport/options.js';
export * from './client/index.js';
export type * from './signature-types.js';
