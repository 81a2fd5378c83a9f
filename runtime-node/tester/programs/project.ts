/**
 * Where the real files of a program appear on its host. A program sees the same paths wherever the project is checked out, so a path that
 * it sends or stores does not change the hash of a run.
 *
 * The root of the project, which has the lock file, is `/app`. A package that is linked from elsewhere is `/linked/NAME`.
 */

import { join, posix, sep } from 'node:path';
import picomatch from 'picomatch';
import type { RealRead } from '../../../sim/tester/processes/protocol.js';
import { manifestIn } from '../../service/modules/manifest.js';
import { projectFolderOf, rootAbove } from '../../service/modules/project-root.js';

/** Plain data, with real paths. */
export interface ProjectPlace {
  readonly root: string;
  /** The working directory: the root, or a folder below it. */
  readonly folder: string;
  /** The excluded files, as globs relative to `folder`. */
  readonly exclude: readonly string[];
}

const ROOT = '/app';
const LINKED = '/linked';
/** These paths are always hidden, because they change between two runs of the same code. */
const ALWAYS_EXCLUDED = /\/(\.git|\.wavetank|wavetank-failure-[^/]*)(\/|$)/;

export function placeOf(folder: string, exclude: readonly string[]): ProjectPlace {
  return { root: rootAbove(folder), folder, exclude };
}

/** The part of `path` below `folder`, with "/" before each component; undefined if the path is not in the folder. */
function below(folder: string, path: string, separator: string): string | undefined {
  const start = folder.endsWith(separator) ? folder.slice(0, -1) : folder;
  if (path === folder) return '';
  return path.startsWith(start + separator) ? path.slice(start.length).replaceAll(separator, '/') : undefined;
}

export class Project {
  /** The working directory at each start. */
  readonly cwd: string;
  /** If set, every access to a real file is appended to it. */
  reads: RealRead[] | undefined;
  readonly #root: string;
  /** Real folders by their simulated paths. A linked package's folder is added only when the program resolves a module in it. */
  readonly #mounts = new Map<string, string>();
  readonly #isExcluded: (path: string) => boolean;

  constructor({ root, folder, exclude }: ProjectPlace) {
    this.#root = root;
    this.#mounts.set(ROOT, root);
    this.cwd = this.simulatedPath(folder);
    const globs = exclude.map((glob) => glob.replace(/\/$/, ''));
    this.#isExcluded = picomatch([...globs, ...globs.map((glob) => `${glob}/**`)], { dot: true });
  }

  /** The simulated path of a real path in the project's root; undefined for a path outside it. */
  inRoot(real: string): string | undefined {
    const rest = below(this.#root, real, sep);
    return rest === undefined ? undefined : ROOT + rest;
  }

  /** The path under which a program sees a real file. */
  simulatedPath(real: string): string {
    return this.inRoot(real) ?? this.#link(real);
  }

  /**
   * The real file behind an absolute path of the simulated disk. It need not exist. A real path into the project or into a
   * package is accepted too, because a test may pass one in `env`.
   */
  realPath(path: string): string | undefined {
    const mount = /^\/(?:app|linked\/[^/]+)(?=\/|$)/.exec(path)?.[0] ?? '';
    const folder = this.#mounts.get(mount);
    const simulated = folder === undefined ? this.inRoot(path) : path;
    if (simulated === undefined) return path.includes('/node_modules/') ? path : undefined;
    if (ALWAYS_EXCLUDED.test(simulated) || this.#isExcluded(posix.relative(this.cwd, simulated)))
      return undefined;
    return folder === undefined ? path : join(folder, path.slice(mount.length));
  }

  #link(real: string): string {
    const folder = projectFolderOf(real);
    let mount = [...this.#mounts].find(([, each]) => each === folder)?.[0];
    if (mount === undefined) {
      const name = manifestIn(folder)?.['name'];
      mount = `${LINKED}/${typeof name === 'string' && name !== '' ? name.replaceAll('/', '+') : 'files'}`;
      while (this.#mounts.has(mount)) mount += '+';
      this.#mounts.set(mount, folder);
    }
    return mount + (below(folder, real, sep) ?? '');
  }
}

const projects = new WeakMap<object, Map<string, Project>>();

/** Returns the same object in all runs of a program, so that its caches live as long as `owner`. */
export function projectAt(owner: object, place: ProjectPlace): Project {
  const known = projects.get(owner) ?? new Map<string, Project>();
  const key = JSON.stringify(place);
  const project = known.get(key) ?? new Project(place);
  projects.set(owner, known.set(key, project));
  return project;
}
