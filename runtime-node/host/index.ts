export * from '../support/address.js';
export * from './codec.js';
export * from './host.js';
export * from './environment.js';
export * from '../support/start-refused.js';
