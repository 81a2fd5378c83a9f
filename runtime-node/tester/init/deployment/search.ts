/** Finds the deployment files of a project, also those above it in its repository, and gives each to the reader of its format. */

import { existsSync, readdirSync, type Dirent } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { foldersFrom } from '../../../service/modules/manifest.js';
import { COMPOSE } from '../compose.js';
import { textIn, type Project } from '../project.js';
import { readYaml } from '../yaml.js';
import { readComposeServices, readHelmValues, readManifests } from './containers.js';
import { textAt, type Declaration } from './declaration.js';
import {
  readAppJson,
  readFly,
  readProcfile,
  readRailwayJson,
  readRailwayToml,
  readRender,
} from './platforms.js';
import { readPm2Data, readPm2Module, readPm2Scripts } from './pm2.js';

export interface Found extends Declaration {
  /** The absolute path. */
  readonly file: string;
  /** Within one scope, a name means the same process in each file. */
  readonly scope: string;
}

type Reader = (text: string, folder: string) => readonly Declaration[];

const FORMATS: readonly (readonly [files: RegExp, tool: string, read: Reader])[] = [
  [COMPOSE, 'compose', readComposeServices],
  [/^(?:docker-)?stack\.ya?ml$/, 'compose', readComposeServices],
  [/^Procfile$/, 'heroku', readProcfile],
  [/^(?:app|scalingo)\.json$/, 'heroku', readAppJson],
  [/^fly(?:[.-].+)?\.toml$/, 'fly', readFly],
  [/^render\.ya?ml$/, 'render', readRender],
  [/^railway\.json$/, 'railway', readRailwayJson],
  [/^railway\.toml$/, 'railway', readRailwayToml],
  [/^(?:ecosystem|pm2)\b.*\.[cm]?js$/, 'pm2', readPm2Module],
  [/^(?:ecosystem|pm2|process(?:es)?)\b.*\.(?:json|ya?ml)$/, 'pm2', readPm2Data],
  [/^package\.json$/, 'pm2', readPm2Scripts],
  [
    /^values\b.*\.ya?ml$/,
    'helm',
    (text, folder) => readHelmValues(text, textAt(readYaml(textIn(folder, 'Chart.yaml')), 'name')),
  ],
  [/\.ya?ml$/, 'kubernetes', readManifests],
];
const PLACE =
  /^\.?(?:deploy(?:ments?)?|docker|k8s|kube(?:rnetes)?|kustomize|manifests|helm|(?:helm-)?charts?|infra(?:structure)?|(?:dev)?ops)$/;
const COUNT = /replica|scale|instances|formation|machines/i;
const MAX_FOLDERS = 200;
const MAX_FILES = 500;

/** @param unreadable gets each file that may have a count of replicas, but cannot be parsed. */
export function findDeclarations({ folder, tool }: Project, unreadable: Set<string>): readonly Found[] {
  const above = foldersFrom(folder);
  const root = above.find((each) => existsSync(join(each, '.git'))) ?? tool.root;
  const tops = above.filter((each) => each === folder || each.length >= root.length);
  const places = new Set(tops);
  const files: string[] = [];
  for (const place of places)
    for (const entry of entriesIn(place)) {
      const { name } = entry;
      if (!entry.isDirectory()) {
        if (FORMATS.some(([names]) => names.test(name))) files.push(join(place, name));
      } else if (
        places.size < MAX_FOLDERS &&
        (tops.includes(place) ? PLACE.test(name) : !/^(?:\.|node_modules$|templates$)/.test(name))
      )
        places.add(join(place, name));
    }
  return files.slice(0, MAX_FILES).flatMap((file) => declarationsIn(file, unreadable));
}

function entriesIn(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    // A volume of a container can belong to another user.
    return [];
  }
}

function declarationsIn(file: string, unreadable: Set<string>): readonly Found[] {
  const folder = dirname(file);
  const [, tool, read] = FORMATS.find(([names]) => names.test(basename(file))) ?? [];
  const scope = tool === 'kubernetes' ? tool : `${tool} ${folder}`;
  const text = textIn(folder, file).replace(/\r\n?/g, '\n');
  try {
    return read?.(text, folder).map((each) => ({ ...each, file, scope })) ?? [];
  } catch {
    // Many such files are templates, which are valid only after a tool has filled them in.
    if (COUNT.test(text)) unreadable.add(file);
    return [];
  }
}
