/** `sqitch deploy`: the changes in the order of the plan. Each script runs in a `psql` of its own. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { readPsql, readSql, shownPath } from '../psql.js';
import { findAbove, UNDO, type Folder, type Tool } from './folder.js';
import { readSettings, sectionOf } from './settings.js';

interface Project {
  /** Where Sqitch is started. */
  readonly root: string;
  readonly plan: string;
  /** The folder of the deploy scripts, and the folder for changes that were reworked later in the plan. */
  readonly deploy: string;
  readonly reworked: string;
  readonly extension: string;
  readonly variables: readonly (readonly [string, string])[];
}

interface Change {
  readonly name: string;
  /**
   * If the change appears again later in the plan, the tags between the two entries. The file name of this entry's script has one
   * of these tags.
   */
  readonly tags: readonly string[];
}

export const sqitch: Tool = {
  name: 'Sqitch',
  evidence(folder) {
    const { root, plan, deploy } = projectOf(folder);
    const isOwn = [root, dirname(plan), deploy].includes(folder.path) && existsSync(plan);
    return isOwn ? relative(folder.path, plan) : undefined;
  },
  plan(folder, target) {
    const project = projectOf(folder);
    const variables = new Map([...project.variables, ...(target.variables ?? [])]);
    const runs = changesOf(readSql(project.plan)).map((change) => {
      const path = scriptOf(change, project);
      const file = { name: shownPath(path), text: readSql(path), folder: dirname(path) };
      return { path, ...readPsql(file, { ...target, variables }, project.root) };
    });
    return {
      scripts: runs.flatMap(({ scripts }) => scripts),
      ran: runs
        .flatMap(({ path, included }) => [path, ...included])
        .map((path) => relative(folder.path, path)),
      whyNot: (file) =>
        /(^|\/)revert\//.test(file) ? UNDO : /(^|\/)verify\//.test(file) ? 'verify' : 'not in the plan',
    };
  },
};

function projectOf({ path }: Folder): Project {
  const conf = findAbove(path, 'sqitch.conf');
  const settings = readSettings(conf, 'git');
  const target = settings.get('engine.pg.target') ?? settings.get('core.target');
  const sections = [`target.${target}`, 'engine.pg', 'core'];
  const get = (key: string): string | undefined =>
    sections.map((name) => settings.get(`${name}.${key}`)).find((value) => value !== undefined);
  const root = conf !== undefined ? dirname(conf) : basename(path) === 'deploy' ? dirname(path) : path;
  const top = get('top_dir') ?? (existsSync(join(path, 'sqitch.plan')) ? path : '.');
  const deploy = get('deploy_dir') ?? join(top, 'deploy');
  const reworked = get('reworked_dir');
  return {
    root,
    plan: resolve(root, get('plan_file') ?? join(top, 'sqitch.plan')),
    deploy: resolve(root, deploy),
    reworked: resolve(
      root,
      get('reworked_deploy_dir') ??
        (reworked === undefined ? deploy : join(reworked, get('deploy_dir') ?? 'deploy')),
    ),
    extension: get('extension') ?? 'sql',
    variables: [
      ...['core', 'deploy', 'engine.pg', `target.${target}`].flatMap((name) =>
        sectionOf(settings, `${name}.variables`),
      ),
      ['registry', get('registry') ?? 'sqitch'],
    ],
  };
}

/** @throws Error with the line. */
export function changesOf(plan: string): readonly Change[] {
  const entries = plan.split('\n').flatMap((line, place) => {
    if (/^\s*([#%]|$)/.test(line)) return [];
    const name = /^\s*(?:\+\s*)?(@?[^\s@:#[\]+-][^\s@:#[\]]*)\s*(?:\[[^\]]*\]\s*)?\d{4}-\d\d-\d\dT/.exec(
      line,
    )?.[1];
    if (name === undefined)
      throw new Error(`line ${place + 1} of the plan is neither a change to deploy nor a tag`);
    return name;
  });
  return entries.flatMap((name, place) => {
    if (name.startsWith('@')) return [];
    const again = entries.indexOf(name, place + 1);
    const tags = again < 0 ? [] : entries.slice(place, again).filter((each) => each.startsWith('@'));
    if (again >= 0 && tags.length === 0) throw new Error(`the plan has ${name} twice, without a tag between`);
    return { name, tags: tags.toReversed() };
  });
}

function scriptOf({ name, tags }: Change, { deploy, reworked, extension }: Project): string {
  const paths = (
    tags.length === 0 ? [join(deploy, name)] : tags.map((tag) => join(reworked, name + tag))
  ).map((path) => `${path}.${extension}`);
  const found = paths.find((path) => existsSync(path));
  if (found === undefined)
    throw new Error(`the plan has ${name}, but ${shownPath(paths[0] ?? '')} is missing`);
  return found;
}
