/** Reads the processes of Compose, Kubernetes and Helm. */

import { posix } from 'node:path';
import { servicesOf, variablesOf } from '../compose.js';
import { fieldsOf } from '../packages.js';
import { readYaml } from '../yaml.js';
import { commandOf, countAt, listAt, textAt, valueAt, type Declaration } from './declaration.js';

const SERVER_SECTION = /^(?:web|api|app|server|backend|deployment)$/;

export function readComposeServices(text: string): readonly Declaration[] {
  return Object.entries(servicesOf(text)).map(([name, service]) => {
    const { build, entrypoint, command, environment } = fieldsOf(service);
    const image = textAt(service, 'image');
    const context = textAt(service, 'build', 'build.context') || '.';
    const mounted = textAt(service, 'volumes.0', 'volumes.0.source').replace(/:.*/s, '');
    return {
      name,
      image,
      replicas: countAt(service, 'deploy.replicas', 'scale'),
      command: commandOf(entrypoint, command),
      env: variablesOf(environment),
      ...(/^node(?::|$)/.test(image) && { context: mounted }),
      ...(build !== undefined && {
        context,
        dockerfile: posix.join(context, textAt(build, 'dockerfile') || 'Dockerfile'),
      }),
    };
  });
}

/** An autoscaler, a patch or a kustomization gives only a name and a number. */
export function readManifests(text: string): readonly Declaration[] {
  return text
    .split(/^---.*/m)
    .filter((part) => /^(?:kind|replicas):/m.test(part))
    .map(readYaml)
    .flatMap(readManifest);
}

function readManifest(manifest: unknown): readonly Declaration[] {
  const spec = valueAt(manifest, 'spec');
  switch (textAt(manifest, 'kind')) {
    case 'List':
      return listAt(manifest, 'items').flatMap(readManifest);
    case 'HorizontalPodAutoscaler':
    case 'ScaledObject':
      return [
        {
          name: textAt(spec, 'scaleTargetRef.name'),
          replicas: countAt(spec, 'maxReplicas', 'maxReplicaCount', 'minReplicaCount'),
        },
      ];
    case 'Deployment':
    case 'StatefulSet':
    case 'ReplicaSet':
    case 'Rollout': {
      const containers = listAt(spec, 'template.spec.containers');
      return (containers.length > 0 ? containers : [{}]).map((container) => ({
        name: textAt(manifest, 'metadata.name'),
        replicas: countAt(spec, 'replicas'),
        image: textAt(container, 'image'),
        command: commandOf(valueAt(container, 'command'), valueAt(container, 'args')),
        ports: listAt(container, 'ports').map((port) => countAt(port, 'containerPort')),
        env: variablesOf(
          listAt(container, 'env').map((each) => `${textAt(each, 'name')}=${textAt(each, 'value')}`),
        ),
      }));
    }
    default:
      return listAt(manifest, 'replicas').map((each) => ({
        name: textAt(each, 'name'),
        replicas: countAt(each, 'count'),
      }));
  }
}

/** The templates are not rendered, so only the usual names of values count. A section may be that of another chart. */
export function readHelmValues(text: string, chart: string): readonly Declaration[] {
  const values = readYaml(text);
  const imageOf = (section: unknown): string => textAt(section, 'image', 'image.repository', 'image.name');
  // The top level may hold only the image for the sections.
  const isSplit = Object.entries(values).some(
    ([name, section]) => SERVER_SECTION.test(name) && textAt(section, 'replicaCount', 'replicas') !== '',
  );
  return [...(isSplit ? [] : [[chart, values] as const]), ...Object.entries(values)]
    .filter(
      ([, section]) =>
        textAt(section, 'enabled') !== 'false' &&
        ['replicaCount', 'replicas', 'autoscaling', 'image'].some((field) => field in fieldsOf(section)),
    )
    .map(([name, section]) => ({
      name,
      replicas:
        textAt(section, 'autoscaling.enabled') === 'true'
          ? countAt(section, 'autoscaling.maxReplicas')
          : countAt(section, 'replicaCount', 'replicas'),
      image: imageOf(section) || (SERVER_SECTION.test(name) || name === 'worker' ? imageOf(values) : ''),
      command: commandOf(valueAt(section, 'command'), valueAt(section, 'args')),
      ports: [countAt(section, 'containerPort', 'service.targetPort', 'service.port')],
    }));
}
