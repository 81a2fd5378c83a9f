/**
 * Decides what happens when a package requires a native addon. A package that can do without its addon runs without it, so it
 * needs no compiler and is the same on every system. Any other addon is loaded. If that is impossible, the attempt first throws,
 * because many packages try several files. The run fails if the package then does not load, or if it asks for the addon later.
 */

import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { platform } from 'node:process';
import { loadAddon, NotLoadable, prepareAddon } from '../addons/load.js';
import { replaceRemedy } from '../addons/space.js';
import { outside, type Process } from '../node/process.js';
import { hasFallback, type LoadedFiles } from './fallbacks.js';
import { codedError, packageNameIn } from './names.js';

interface Attempt {
  readonly addon: string;
  /** Why the addon was not loaded, as a sentence. */
  readonly cause: string;
  readonly isMissing?: boolean;
}

const NEEDS_LINUX = 'Addons run only on Linux: run the simulation in a container, or in WSL on Windows.';

/** These addons only measure the real process. */
const TELEMETRY =
  /^(?:@sentry(?:-internal)?\/.*|@(?:datadog|newrelic)\/native-metrics|(?:@datadog\/)?pprof|(?:gc|event-loop)-stats)$/;

/** Each member is a function or class that does nothing. */
function emptyAddon(): object {
  return new Proxy(
    {},
    {
      get: (_, name) => (name === 'then' || name === '__esModule' ? undefined : function nothing(): void {}),
    },
  );
}

export class Addons {
  /** The files of packages that are being evaluated, outermost first. */
  readonly #evaluating: string[] = [];
  #tried: Attempt | undefined;

  constructor(
    readonly process: Process,
    readonly files: LoadedFiles,
  ) {}

  open(module: { exports: unknown }, path: string, parent: string): void {
    const owner = packageNameIn(path) ?? packageNameIn(parent);
    const addon = `the native addon ${posix.basename(path)}${owner === undefined ? '' : ` of ${owner}`}`;
    const [outermost] = this.#evaluating;
    if (outermost !== undefined && hasFallback(this.files, outermost)) {
      const cause = `Its package seemed to have a fallback. To load the addon, name its file in the option \`preload\`.`;
      this.#tried ??= { addon, cause };
      throw codedError('ERR_DLOPEN_FAILED', `${addon} is not simulated`);
    }
    if (TELEMETRY.test(owner ?? '')) {
      module.exports = emptyAddon();
      return this.process.notify({
        type: 'Warning',
        text: `${owner} only does telemetry, so its addon is an empty stand-in.`,
      });
    }
    const failed = this.#load(module, path, addon, owner);
    if (failed === undefined) {
      if (this.#tried?.isMissing === true) this.#tried = undefined;
      return;
    }
    // A missing file does not fail the run, because a package may look for its addon in several places.
    if (outermost === undefined && failed.isMissing !== true) this.#refuse(failed, owner);
    if (
      outermost !== undefined &&
      (this.#tried === undefined || (this.#tried.isMissing === true && failed.isMissing !== true))
    )
      this.#tried = failed;
    if (failed.isMissing === true) throw codedError('MODULE_NOT_FOUND', `Cannot find module '${path}'`);
    throw codedError('ERR_DLOPEN_FAILED', `${addon} is not simulated`);
  }

  /** Evaluates a file, and tracks which packages are being evaluated. */
  around<Result>(path: string, evaluate: () => Result): Result {
    if (!path.includes('/node_modules/')) return evaluate();
    this.#evaluating.push(path);
    try {
      return evaluate();
    } catch (error) {
      if (this.#evaluating.length === 1 && this.#tried !== undefined)
        this.#refuse(this.#tried, packageNameIn(path));
      throw error;
    } finally {
      this.#evaluating.pop();
      if (this.#evaluating.length === 0 && this.#tried !== undefined) {
        this.process.notify({
          type: 'Warning',
          text: `${packageNameIn(path)} runs without ${this.#tried.addon}.`,
        });
        this.#tried = undefined;
      }
    }
  }

  #load(
    module: { exports: unknown },
    path: string,
    addon: string,
    owner: string | undefined,
  ): Attempt | undefined {
    const { project, files } = this.process.kernel;
    if (platform !== 'linux') return { addon, cause: NEEDS_LINUX };
    if (files.ownData(path) !== undefined)
      return { addon, cause: 'Only a real file of the project can be an addon.' };
    const real = outside(() => (path.startsWith('/') ? project.realPath(path) : undefined));
    if (real === undefined || !outside(() => existsSync(real)))
      return {
        addon,
        cause: 'Its file is missing. Install the package with its scripts, or run `npm rebuild`.',
        isMissing: true,
      };
    try {
      return void loadAddon(this.process, prepareAddon(real), { name: addon, owner }, module);
    } catch (error) {
      if (!(error instanceof NotLoadable)) throw error;
      return { addon, cause: `It cannot be loaded: ${error.message}.` };
    }
  }

  #refuse({ addon, cause }: Attempt, owner: string | undefined): never {
    return this.process.refuse(addon, `${cause} ${replaceRemedy(owner)}`);
  }
}
