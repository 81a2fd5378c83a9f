/** `wavetank/processes`: runs ordinary async programs in the simulator. */

export type { HttpExchange, HttpRequest } from '../../sim/processes/clients.js';
export type { Fact, Watcher } from '../../sim/processes/run-hooks.js';
export type { ProcessSystem } from '../../sim/processes/system.js';
export { cluster } from '../store/simulated/cluster.js';
export { check, type CheckOptions } from '../test/check-programs.js';
export type { DatabaseOptions } from './databases/options.js';
export { postgres, type PostgresOptions } from './databases/postgres/program.js';
export { valkey } from './databases/valkey/program.js';
export { defineProcesses, type ProcessesDefinition } from './define.js';
export { httpClients } from './http/clients.js';
export { program, type Program, type ProgramOptions } from './program.js';
export { redis } from './redis/program.js';
export type { Environment, HostFaultKind } from '../../sim/processes/protocol.js';
export type { HttpClientsOptions } from './http/clients.js';
export type { RequestContext, RequestSource } from './http/requests.js';
