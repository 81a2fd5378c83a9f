/** Decides which declared processes run the project's code. Replicas of a database, a proxy or another service must not count. */

import { basename, dirname, resolve } from 'node:path';
import { localPath, textIn, type Project } from '../project.js';
import type { Found } from './search.js';

export const SERVER_NAME = /^(?:web|api|app|server|backend|service|svc|http)$/;
export const WORKER_NAME =
  /(?:^|[^a-z])(?:worker|job|queue|consumer|cron|clock|scheduler|relay|outbox|processor|background)s?(?![a-z])/i;

/**
 * One entry for each process of the project, with the file that gives it the most replicas. A process is the project's if it is
 * built from its folder, if its image is named after the package, or if its name and port fit.
 */
export function ownProcesses(project: Project, port: number, all: readonly Found[]): readonly Found[] {
  const builtImages = all.filter((each) => isBuiltHere(project, each)).map(imageName);
  const isOwn = (each: Found): boolean =>
    each.context
      ? isBuiltHere(project, each)
      : Boolean(each.image) && (builtImages.includes(imageName(each)) || hasOwnImage(project, port, each));
  const keyOf = ({ scope, name }: Found): string => `${scope}\0${name}`;
  const own = all.filter(isOwn);
  // An override or an autoscaler has only the name of its process.
  const candidates = [...own, ...all.filter(({ image, context }) => !image && !context)];
  return [...new Map(own.map((each) => [keyOf(each), each]))].map(([key, last]) => {
    const same = candidates.filter((each) => keyOf(each) === key);
    const described = same.find(({ command }) => command) ?? last;
    const { file, replicas } = same.reduce(
      (most, each) => (each.replicas > most.replicas ? each : most),
      described,
    );
    return { ...described, file, replicas };
  });
}

function isBuiltHere({ folder }: Project, { file, context, dockerfile }: Found): boolean {
  if (!context) return false;
  const isHere = (path: string): boolean => resolve(dirname(file), path) === folder;
  if (!dockerfile) return isHere(context);
  const recipe = textIn(dirname(file), dockerfile);
  const lastStage = recipe.split(/^FROM\s/im).at(-1) ?? '';
  const runsNode =
    recipe === '' ||
    (/\b(?:node(?:js)?\d*|p?npm|yarn)\b/.test(recipe) && !/^\S*(?:nginx|caddy|httpd)/.test(lastStage));
  // A Dockerfile beside another package.json builds that package.
  const home = dirname(dockerfile);
  return (
    runsNode && (isHere(home) || (isHere(context) && textIn(dirname(file), `${home}/package.json`) === ''))
  );
}

function hasOwnImage(project: Project, port: number, found: Found): boolean {
  const image = imageName(found);
  if (isNamedAfter(project, image)) return true;
  const isVague = SERVER_NAME.test(image) || /[$<{A-Z]/.test(image) || found.ports?.includes(port) === true;
  const isInside = !localPath(project, found.file).startsWith('../');
  return isVague && (isNamedAfter(project, found.name) || (isInside && SERVER_NAME.test(found.name)));
}

function imageName({ image = '' }: Found): string {
  return image.replace(/^.*\//s, '').replace(/[:@].*/s, '');
}

/** `shop`, `shop-api` and `shop-worker` are named after the project `shop`. `shop-db` is not. */
export function isNamedAfter({ manifest, folder }: Project, name: string): boolean {
  const full = typeof manifest['name'] === 'string' ? manifest['name'] : basename(folder);
  const plain = (text: string): string => text.replace(/^@/, '').replace(/[/_]/g, '-');
  const stem = plain(name).replace(/-(?:api|app|server|backend|service|svc|deployment|worker)$/, '');
  return [full, basename(full), basename(folder)]
    .map(plain)
    .some((own) => own === plain(name) || own === stem);
}
