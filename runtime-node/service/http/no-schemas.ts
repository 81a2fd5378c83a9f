/**
 * Stubs for fastify's schema compilers. No route has a schema, and without the stubs every node would load Ajv and fastify's
 * serializer.
 */

import type { FastifyServerOptions } from 'fastify';

function refuse(): never {
  throw new Error('a route has a schema, but this server has no compiler for schemas');
}

export const NO_SCHEMAS: NonNullable<FastifyServerOptions['schemaController']> = {
  compilersFactory: { buildValidator: refuse, buildSerializer: refuse },
};
