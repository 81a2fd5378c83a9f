/** A bug of the gallery: what goes wrong, its code, and its fix or where it was published. */

import type { VNode } from 'preact';
import type { BugNotes, CodeLine, Excerpt } from '../../../../sim/story/bug-notes.js';
import { goTo, player, togglePlay } from './player.js';

export function BugPanel({
  bug: { id, about, explanation, source, fix, needs, excerpts },
}: {
  readonly bug: BugNotes;
}): VNode {
  const watch = (): void => {
    goTo({ atUs: 0 });
    if (!player.isPlaying) togglePlay();
  };
  return (
    <section class="panel bug" aria-label="Bug">
      <h2>{about}</h2>
      <p>{explanation}</p>
      {fix !== undefined && (
        <p>
          <b>Fix.</b> {fix}
        </p>
      )}
      {excerpts.map((excerpt) => (
        <Code excerpt={excerpt} />
      ))}
      {source !== undefined && <p class="faint">Published in: {source}.</p>}
      <p class="faint">
        The simulator found this run and shrank it. To search yourself: <code>npx wavetank gallery {id}</code>
        {needs !== undefined && `. That needs ${needs}.`}
      </p>
      <button onClick={watch}>Watch from the start</button>
    </section>
  );
}

function Code({ excerpt: { file, firstLine, faulty, fixed } }: { readonly excerpt: Excerpt }): VNode {
  const form = (kind: string, title: string, lines: readonly CodeLine[]): VNode => (
    <div class={kind}>
      <h3>{title}</h3>
      <pre>
        {lines.map(({ text, isMarked }) =>
          isMarked ? <mark>{`${text}\n`}</mark> : <span>{`${text}\n`}</span>,
        )}
      </pre>
    </div>
  );
  return (
    <div class="halves">
      {form('faulty', `Faulty: ${file}, from line ${firstLine}`, faulty)}
      {form('corrected', 'Fixed', fixed)}
    </div>
  );
}
