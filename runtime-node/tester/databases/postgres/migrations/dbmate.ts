/** `dbmate up`: the files in the order of their names as text. Each part `-- migrate:up` is one query in a transaction. */

import type { Step } from '../script.js';
import {
  checkVersions,
  insert,
  inTransaction,
  named,
  nameOf,
  own,
  part,
  session,
  textOf,
  type Tool,
} from './folder.js';

const MIGRATION = /^\d[^/]*\.sql$/;
const MARKERS = /^--\s*migrate:(up|down)(?=\s|$)(.*)/gm;
const HISTORY = 'public.schema_migrations';

const versionOf = (file: string): string => file.replace(/\D.*/s, '');

export const dbmate: Tool = {
  name: 'dbmate',
  evidence: (folder) =>
    named(folder, MIGRATION).find((file) => /^--\s*migrate:up\b/m.test(textOf(folder, file))),
  plan(folder, target) {
    const ran = named(folder, MIGRATION);
    checkVersions(ran, versionOf);
    const steps = ran.flatMap((file) => {
      const name = nameOf(folder, file);
      return [
        ...upParts(name, textOf(folder, file)),
        own(name, insert(HISTORY, { version: versionOf(file) })),
      ];
    });
    return {
      scripts: session(
        target,
        'dbmate runs each file as one query, and in a transaction unless it says `-- migrate:up transaction:false`',
        [
          own(nameOf(folder, ''), `create table if not exists ${HISTORY} (version varchar primary key)`),
          ...steps,
        ],
      ),
      ran,
      whyNot: (file) => (file.includes('/') ? 'in a subfolder' : 'not named NUMBER_NAME.sql'),
    };
  },
};

function upParts(name: string, text: string): readonly Step[] {
  const markers = [...text.matchAll(MARKERS)];
  const [first] = markers;
  if (first?.[1] !== 'up' || /^[ \t]*(?!--)\S/m.test(text.slice(0, first.index)))
    throw new Error(`${name} does not begin with \`-- migrate:up\`, as the other files do`);
  return markers.flatMap(({ 1: way, 2: options = '', index }, place) => {
    if (way === 'down') return [];
    const step = part(name, text, index, markers[place + 1]?.index);
    return options.split(/\s+/).includes('transaction:false') ? [step] : inTransaction(name, [step]);
  });
}
