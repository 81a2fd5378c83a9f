/** Reads the processes of hosting platforms. */

import { readToml } from '../../databases/postgres/migrations/settings.js';
import { fieldsOf } from '../packages.js';
import { readYaml } from '../yaml.js';
import { commandOf, countAt, listAt, textAt, valueAt, type Declaration } from './declaration.js';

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

/** The processes that get requests, unless a service names others. */
const FLY_WEB = ['app', 'web'];

export function readFly(text: string): readonly Declaration[] {
  const app = readToml(text);
  const services = [...listAt(app, 'services'), ...listAt(app, 'http_service')];
  const processes = Object.entries(fieldsOf(valueAt(app, 'processes')));
  const image = textAt(app, 'build.image');
  return (processes.length > 0 ? processes : [['app', ''] as const]).map(([name, command]) => {
    const own = services.filter((service) =>
      [valueAt(service, 'processes') ?? FLY_WEB].flat().includes(name),
    );
    const counts = own.map((service) => countAt(service, 'min_machines_running'));
    return {
      name,
      command: commandOf(command),
      serves: services.length > 0 ? own.length > 0 : FLY_WEB.includes(name),
      replicas: Math.max(1, ...counts),
      ...(image === '' ? { context: '.', dockerfile: textAt(app, 'build.dockerfile') } : { image }),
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
  return [ofRailway(valueAt(readToml(text), 'deploy'))];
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
