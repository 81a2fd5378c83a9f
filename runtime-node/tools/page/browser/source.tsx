/** The user's source: the lines of the selected step, and those of the broken check. All of it is drawn as text. */

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Excerpt, FailureSource } from '../../../../sim/page/protocol.js';

/** The number of lines that are visible above the main line. */
const LINES_ABOVE = { step: 2, check: 0, thrown: 2 };

/** A step may have lines in several files, or a stack of callers. Each gets a button. */
export function SourcePanel({ excerpts }: { readonly excerpts: readonly Excerpt[] }): VNode {
  const [chosen, choose] = useState<string>();
  const shown = excerpts.find((each) => placeOf(each) === chosen) ?? excerpts[0];
  useLayoutEffect(() => choose(undefined), [excerpts.map(placeOf).join()]);
  return (
    <section class="panel source" aria-label="Source">
      <div class="row">
        <h2>Source</h2>
        {excerpts.map((each) => (
          <button
            class="link"
            title={each.file}
            aria-current={each === shown}
            onClick={() => choose(placeOf(each))}
          >
            {shortPlaceOf(each)}
          </button>
        ))}
        {shown?.lines.some(({ hasRun }) => hasRun) === true && (
          <span class="faint">Marked lines ran in this step.</span>
        )}
      </div>
      {shown === undefined ? (
        <p class="faint">No line of your code is known for this step.</p>
      ) : (
        <Code title="The source of the step" excerpt={shown} above={LINES_ABOVE.step} />
      )}
    </section>
  );
}

export function SourceOfFailure({ type, excerpt }: FailureSource): VNode {
  const title = type === 'check' ? 'The check' : 'The exception';
  return (
    <div class="check">
      <h3 title={excerpt.file}>
        {title}, at {shortPlaceOf(excerpt)}
      </h3>
      <Code title={title} excerpt={excerpt} above={LINES_ABOVE[type]} />
    </div>
  );
}

function Code({
  title,
  excerpt,
  above,
}: {
  readonly title: string;
  readonly excerpt: Excerpt;
  readonly above: number;
}): VNode {
  const { line, lines, note } = excerpt;
  const box = useRef<HTMLDivElement>(null);
  const main = lines.findIndex(({ n }) => n === line);
  // Scroll the box, without moving the page.
  useLayoutEffect(() => {
    const first = box.current?.children[Math.max(0, main - above)] as HTMLElement | undefined;
    if (box.current !== null) box.current.scrollTop = first?.offsetTop ?? 0;
  }, [placeOf(excerpt), main]);
  return (
    <>
      {note !== undefined && <p class="changed">{note}</p>}
      {lines.length > 0 && (
        <div class="code scrolls" ref={box} role="group" aria-label={title} tabIndex={0}>
          {lines.map(({ n, text, hasRun }, place) => (
            <div
              class={[hasRun ? 'ran' : [], n > (lines[place - 1]?.n ?? n) + 1 ? 'gap' : []].flat().join(' ')}
              aria-current={n === line ? 'location' : undefined}
            >
              <span class="faint">{n}</span>
              <code>{text}</code>
            </div>
          ))}
        </div>
      )}
    </>
  );
}

function placeOf({ file, line }: Excerpt): string {
  return `${file}:${line}`;
}

function shortPlaceOf(excerpt: Excerpt): string {
  return placeOf(excerpt).replace(/^.*[\\/]/, '');
}
