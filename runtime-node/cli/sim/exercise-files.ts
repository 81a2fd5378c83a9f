/** The files of a student's project. */

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { exerciseFileOf, GIVEN, HANDED_OUT } from '../../tools/exercises/folder.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { commonFiles, json, ownManifest } from './new-files.js';

/**
 * The files by path, without `package.json`.
 *
 * @param exercise the name of a shipped one, or a teacher's folder.
 * @throws Error if the folder lacks a file, or if the student's project would lack one.
 */
export function exerciseFiles(exercise: string): Readonly<Record<string, string>> {
  const file = resolve(exerciseFileOf(exercise));
  const [folder, names] = [dirname(file), Object.values<string>(HANDED_OUT)];
  if (basename(file) !== HANDED_OUT.exercise || !names.every((name) => existsSync(join(folder, name))))
    throw new Error(`--exercise needs a folder with the files ${names.join(', ')}, and ${exercise} is none`);
  const code = [file, join(folder, HANDED_OUT.skeleton)].map((path) => realpathSync(path));
  const imported = code
    .flatMap((path) => localFilesOf(path).map((each) => each.path))
    .filter((path) => !code.includes(path));
  const given = join(realpathSync(folder), '..', GIVEN);
  const other = imported.find((path) => dirname(path) !== given);
  if (other !== undefined)
    throw new Error(
      `the exercise imports ${other}, but a student gets only ${names.join(', ')} and files of ${given}. Move that code into one of them`,
    );
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  // In the project, the shared folder lies beside the files, and not above them.
  const moved = (name: string): string =>
    read(name).replace(new RegExp(`(?<=['"])\\.\\./(?=${GIVEN}/)`, 'g'), './');
  return {
    'README.md': `${read(HANDED_OUT.task).trimEnd()}\n${HOW_TO_WORK}`,
    'exercise.ts': moved(HANDED_OUT.exercise),
    'solution.ts': moved(HANDED_OUT.skeleton),
    ...Object.fromEntries(imported.map((path) => [`${GIVEN}/${basename(path)}`, readFileSync(path, 'utf8')])),
    'solution.test.ts': TEST,
    ...commonFiles(),
  };
}

export function exerciseManifest(name: string, wavetank: string): string {
  const { engines, versionsOf } = ownManifest();
  return json({
    name,
    private: true,
    type: 'module',
    engines,
    scripts: { grade: 'wavetank grade', test: 'tsc && vitest run .test.ts' },
    dependencies: { wavetank },
    devDependencies: versionsOf('@types/node', 'typescript', 'vitest'),
  });
}

const TEST = `import { test } from 'vitest';
import { grade } from 'wavetank/test';
import { exercise } from './exercise.js';

test.for(exercise.stages)('the solution passes the stage $name', { timeout: 600_000 }, async ({ name }, { signal }) => {
  const { story } = await grade('solution.ts', { stage: name, explain: true, signal });
  if (story !== undefined) throw new Error(\`\\n\${story}\\n\`);
});
`;

const HOW_TO_WORK = `
## How to work

\`\`\`sh
npm install
npx wavetank grade                # your points, and the story of the first failure
npx wavetank grade --stage NAME   # one stage; write a hyphen for each space in its name
npx wavetank grade --from 1000    # other seeds, as your teacher may use
npm test                          # the types, and each stage as a test
\`\`\`

Write your code in \`solution.ts\`. If it imports further files of yours, hand them in too. Do not change the other files that you got.
\`exercise.ts\` has the stages and their checks.

Each seed is one simulated run with its own faults, and a stage gives its points if all of its runs pass. A stage may have fixed seeds,
which run with every \`--from\`. So \`--from 1000\` can run more seeds than the default. The same solution and seeds always get the
same grade. \`grade\` does not check types.

After a failure, \`grade\` shrinks the run, and prints its steps. A number such as \`#3\` names an operation of a client, both in the
timeline at the top and in the step that gets it. Below the steps are two commands and a hint:

- \`look\` opens the run in your browser, where you go through it step by step and see the state of each node.
- \`again\` repeats the run with your current code.

\`grade\` also writes a file for each stage into \`.wavetank/stages\`. With \`npx wavetank view --system .wavetank/stages/NAME.ts\` you watch
your nodes and break them yourself. \`console.log\` works in a solution, but prints in every run.

### Actors

A node consists of actors, and one is enough. An actor has an \`initial\` state and handlers, which change the state in place:

| Handler                                   | Is called when                                       |
| ----------------------------------------- | ---------------------------------------------------- |
| \`start(state, context)\`                   | the node starts, also after a crash                  |
| \`request(state, request, token, context)\` | a client asks                                        |
| \`receive(state, message, context)\`        | a message arrives; \`context.from\` is its sender      |
| \`timeout(state, name, context)\`           | the time of \`context.setTimer(name, ms)\` has come    |

- \`context.reply(token, answer)\` answers a request, at once or in a later handler.
- \`context.sendToNode(node, message)\` sends a message. Its field \`to\` names the actor that gets it. A message to the own node is
  a message like any other: it can be late, lost or repeated.
- \`context.node\` is this node, from 1. \`context.nodes\` lists all nodes, and \`context.peers\` the others.
- A timer fires once. Name your timers in the fifth type argument: \`Actor<State, Message, Request, Answer, 'retry'>\`.
- \`durableFields: ['field']\` beside \`initial\` keeps these fields across a crash. Answers and messages wait until the changes so far are
  on the disk. \`durable: true\` does the same for the whole state.
- Handlers must be pure: no \`Math.random\`, \`Date.now\`, \`setTimeout\`, \`async\` or variable outside the state. Take \`context.random(n)\` and
  \`context.now\`.

The manual has more on [machines and actors](node_modules/wavetank/sim/docs/own-machine.md#1-with-actors),
[reading a failure](node_modules/wavetank/sim/docs/failures.md) and [the viewer](node_modules/wavetank/sim/docs/page.md).
`;
