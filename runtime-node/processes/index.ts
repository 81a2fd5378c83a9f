/** `wavetank/processes`: runs ordinary async programs in the simulator. */

export type { HttpExchange, HttpRequest } from '../../sim/tester/processes/clients.js';
export type { Fact, Observed, ProgramChecks } from '../../sim/tester/processes/observed.js';
export type { Watcher } from '../../sim/tester/processes/watcher.js';
export type { ProcessSystem } from '../../sim/tester/processes/system.js';
export { cluster } from '../store/simulated/cluster.js';
export { check, type CheckOptions } from '../tester/programs/check.js';
export type { DatabaseOptions } from '../tester/databases/options.js';
export { postgres, type PostgresOptions } from '../tester/databases/postgres/program.js';
export { valkey } from '../tester/databases/valkey/program.js';
export { defineProcesses, type ProcessesDefinition } from '../tester/programs/define.js';
export { httpClients } from '../tester/programs/http/clients.js';
export type { Mail, ServiceRequest } from '../../sim/tester/processes/outside-services.js';
export type { ServiceAnswer } from '../tester/programs/outside/answers.js';
export { httpService, type HttpServiceOptions } from '../tester/programs/outside/http-service.js';
export { mailServer } from '../tester/programs/outside/mail-server.js';
export type { OutsideServiceOptions } from '../tester/programs/outside/stand-in.js';
export { program, type Program, type ProgramOptions } from '../tester/programs/program.js';
export { recordedEnv } from '../tester/requests/recorded-env.js';
export { recordedService } from '../tester/requests/recorded-service.js';
export { redis } from '../tester/redis-model/program.js';
export type { Environment, HostFaultKind } from '../../sim/tester/processes/protocol.js';
export type { HttpClientsOptions } from '../tester/programs/http/clients.js';
export type { RequestContext, RequestSource } from '../tester/programs/http/requests.js';
