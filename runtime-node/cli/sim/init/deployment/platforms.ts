/** Reads the processes of hosting platforms. */

import { sectionOf, settingsOf } from '../../../../simulator/databases/postgres/migrations/settings.js';
import { fieldsOf } from '../packages.js';
import { readYaml } from '../yaml.js';
import { countAt, listAt, textAt, type Declaration } from './declaration.js';

export function readProcfile(text: string): readonly Declaration[] {
  return [...text.matchAll(/^([\w-]+):(.+)/gm)].map(([, name = '', command = '']) => ({
    name,
    command: command.trim(),
    replicas: 1,
    context: '.',
    serves: name === 'web',
  }));
}

export function readAppJson(text: string): readonly Declaration[] {
  return Object.entries(fieldsOf(readYaml(text)['formation'])).map(([name, dynos]) => ({
    name,
    replicas: countAt(dynos, 'quantity', 'amount'),
    context: '.',
    serves: name === 'web',
  }));
}

export function readFly(text: string): readonly Declaration[] {
  const settings = settingsOf(text.replace(/^[ \t]*\[(\[.*\])\]/gm, '$1'), 'toml');
  const service = Object.fromEntries([
    ...sectionOf(settings, 'services'),
    ...sectionOf(settings, 'http_service'),
  ]);
  // The reader of settings skips a line that it cannot parse.
  if (/^\s*min_machines_running\b/m.test(text) && !/^\d+$/.test(service['min_machines_running'] ?? ''))
    throw new SyntaxError('min_machines_running is not a number of a service');
  const processes = sectionOf(settings, 'processes');
  const image = settings.get('build.image');
  return (processes.length > 0 ? processes : [['app', ''] as const]).map(([name, command]) => {
    const serves = (service['processes'] ?? 'app,web').split(',').includes(name);
    return {
      name,
      command,
      serves,
      replicas: serves ? countAt(service, 'min_machines_running') : 1,
      ...(image === undefined
        ? { context: '.', dockerfile: settings.get('build.dockerfile') ?? '' }
        : { image }),
    };
  });
}

export function readRender(text: string): readonly Declaration[] {
  return listAt(readYaml(text), 'services')
    .filter(
      (service) =>
        /^(?:web|pserv|worker)$/.test(textAt(service, 'type')) &&
        /^(?:node|docker|image|)$/.test(textAt(service, 'runtime', 'env')),
    )
    .map((service) => ({
      name: textAt(service, 'name'),
      replicas: countAt(service, 'scaling.maxInstances', 'numInstances'),
      command: textAt(service, 'startCommand', 'dockerCommand'),
      serves: textAt(service, 'type') !== 'worker',
      ...(textAt(service, 'image.url') === ''
        ? {
            context: textAt(service, 'rootDir', 'dockerContext') || '.',
            dockerfile: textAt(service, 'dockerfilePath'),
          }
        : { image: textAt(service, 'image.url') }),
    }));
}

export function readRailwayJson(text: string): readonly Declaration[] {
  return [ofRailway(readYaml(text)['deploy'])];
}

export function readRailwayToml(text: string): readonly Declaration[] {
  return [ofRailway(Object.fromEntries(sectionOf(settingsOf(text, 'toml'), 'deploy')))];
}

function ofRailway(deploy: unknown): Declaration {
  return {
    name: 'deploy',
    replicas: countAt(deploy, 'numReplicas'),
    command: textAt(deploy, 'startCommand'),
    context: '.',
    serves: true,
  };
}
