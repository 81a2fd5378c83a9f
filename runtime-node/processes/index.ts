/** `wavetank/processes`: runs ordinary async programs in the simulator. */

export type { HttpExchange, HttpRequest } from '../../sim/processes/clients.js';
export type { Fact, Observed, ProgramChecks } from '../../sim/processes/observed.js';
export type { Watcher } from '../../sim/processes/watcher.js';
export type { ProcessSystem } from '../../sim/processes/system.js';
export { cluster } from '../store/simulated/cluster.js';
export { check, type CheckOptions } from '../simulator/programs/check.js';
export type { DatabaseOptions } from '../simulator/databases/options.js';
export { postgres, type PostgresOptions } from '../simulator/databases/postgres/program.js';
export { valkey } from '../simulator/databases/valkey/program.js';
export { defineProcesses, type ProcessesDefinition } from '../simulator/programs/define.js';
export { httpClients } from '../simulator/programs/http/clients.js';
export type { Mail, ServiceRequest } from '../../sim/processes/outside-services.js';
export type { ServiceAnswer } from '../simulator/programs/outside/answers.js';
export { httpService, type HttpServiceOptions } from '../simulator/programs/outside/http-service.js';
export { mailServer } from '../simulator/programs/outside/mail-server.js';
export type { OutsideServiceOptions } from '../simulator/programs/outside/stand-in.js';
export { program, type Program, type ProgramOptions } from '../simulator/programs/program.js';
export { recordedEnv } from '../simulator/requests/recorded-env.js';
export { recordedService } from '../simulator/requests/recorded-service.js';
export { redis } from '../simulator/redis-model/program.js';
export type { Environment, HostFaultKind } from '../../sim/processes/protocol.js';
export type { HttpClientsOptions } from '../simulator/programs/http/clients.js';
export type { RequestContext, RequestSource } from '../simulator/programs/http/requests.js';
