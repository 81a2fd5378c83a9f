/** Reads what the services of a project's compose files say about its settings and servers. */

import { isRecord } from '../requests/text.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { fieldsOf, type Fields } from './packages.js';
import type { Variables } from './saved-variables.js';
import { readYaml } from './yaml.js';

export interface Compose {
  /** The variables of each service. A value that Compose takes from the shell gets its default, or is empty. */
  readonly environments: readonly Variables[];
  /** The first value of each variable. */
  readonly variables: Variables;
  readonly images: readonly string[];
  /** The files and folders that a database runs at its first start, as they are written. */
  readonly initPaths: readonly string[];
  /** A note for each file that cannot be read. */
  readonly notes: readonly string[];
}

export const COMPOSE = /^(docker-)?compose([.-][\w.-]+)?\.ya?ml$/;

export function readCompose(texts: readonly string[]): Compose {
  const notes: string[] = [];
  const services = texts.flatMap((text) => {
    try {
      return Object.values(servicesOf(text)).map(fieldsOf);
    } catch (error) {
      const cause = reasonOf(error).replace(/:?\n.*/s, '');
      notes.push(`a compose file is left out: ${cause}. Check it with \`docker compose config\``);
      return [];
    }
  });
  const environments = services.map(({ environment }) => variablesOf(environment));
  const variables: Record<string, string> = {};
  for (const [name, value] of environments.flatMap((each) => Object.entries(each))) variables[name] ??= value;
  return {
    environments,
    variables,
    images: services.map(({ image }) => withDefaults(image)).filter((image) => image !== ''),
    initPaths: services.flatMap(({ volumes }) => [volumes].flat().flatMap(initPathsOf)),
    notes,
  };
}

export function servicesOf(text: string): Fields {
  const top = readYaml(text);
  // The first version of the format has its services at the top.
  return fieldsOf(top['services'] ?? top);
}

export function variablesOf(environment: unknown): Variables {
  const pairs = Array.isArray(environment)
    ? environment.flatMap((each: unknown) => (typeof each === 'string' ? [each.split(/=(.*)/s)] : []))
    : Object.entries(fieldsOf(environment));
  return Object.fromEntries(
    pairs.flatMap(([name = '', given]) => {
      const pieces = withDefaults(given).split('$$');
      const value = pieces.some((piece) => /\$[\w{]/.test(piece)) ? '' : pieces.join('$');
      return /^[A-Z][A-Z\d_]*$/.test(name) ? [[name, value]] : [];
    }),
  );
}

function initPathsOf(volume: unknown): readonly string[] {
  const [source = '', target = ''] = isRecord(volume)
    ? [volume['source'], volume['target']].map(withDefaults)
    : withDefaults(volume).split(':');
  return source.startsWith('.') && target.startsWith('/docker-entrypoint-initdb.d') ? [source] : [];
}

export function withDefaults(value: unknown): string {
  return typeof value === 'string'
    ? value.replace(/\$\$|\$\{\w+:?-([^${}]*)\}/g, (whole, fallback?: string) => fallback ?? whole)
    : '';
}
