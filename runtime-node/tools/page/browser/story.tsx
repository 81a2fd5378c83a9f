/** The story of a failure, with its diagram beside the rows: a track for each participant or request, and a line for each message. */

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { PageRow, RowChoice } from '../../../../sim/page/protocol.js';
import { isStep, selectedRows } from '../../../../sim/page/row-position.js';
import { FAULT, describeFolded, describeMs } from '../../../../sim/story/rows.js';
import { percent } from './parts.js';
import { goToRow } from './player.js';

/** The distance from the top of a row to the middle of its first line. */
const DOT_Y = 12;
const [TRACK, COLOURS] = [26, 6];
/** With more tracks than this, requests get none of their own. */
const MAX_REQUEST_TRACKS = 8;

interface StoryProps {
  readonly rows: readonly PageRow[];
  /** The selected line, and the step within it. */
  readonly n: number;
  readonly choice?: RowChoice | undefined;
}

export function Story({ rows, n, choice = {} }: StoryProps): VNode {
  const box = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLOListElement>(null);
  const isOpen = useRef(false);
  const [tops, setTops] = useState<readonly number[]>([]);
  const isByRequest = new Set(rows.map(({ who, request = who }) => request)).size <= MAX_REQUEST_TRACKS;
  const trackOfRow = rows.map(({ who, request = who }) => (isByRequest ? request : who));
  const tracks = [...new Set(trackOfRow)].filter((who) => who !== '' && who !== FAULT).sort();
  const placeOf = (line: number): number =>
    rows.findIndex(({ step, syncStep }) => step === line || syncStep === line);
  const own = selectedRows(rows, n, choice);
  const isSelected = (row: PageRow): boolean => own.includes(row);
  const selected = rows.findIndex(isSelected);
  // If the selected step has no row, a line shows where it would be.
  const isBefore = ({ step = Infinity, line = step, taken = Infinity }: PageRow): boolean =>
    line < n || taken < (choice.taken ?? 0);
  const passed = selected < 0 ? rows.findLastIndex(isBefore) : -1;
  const items = (): readonly HTMLElement[] => Array.from(list.current?.children ?? []) as HTMLElement[];

  useLayoutEffect(() => {
    const measure = (): void => setTops(items().map(({ offsetTop }) => offsetTop));
    const observer = new ResizeObserver(measure);
    if (list.current !== null) observer.observe(list.current);
    measure();
    return () => observer.disconnect();
  }, [rows]);

  // Scroll the box to follow the selection, without moving the page.
  useLayoutEffect(() => {
    const row = items()[Math.max(0, selected, passed)];
    // When the story first opens, scroll further, so that the rows after the current one are visible too.
    const below = isOpen.current ? 0 : (box.current?.clientHeight ?? 0) / 3;
    isOpen.current = true;
    if (row === undefined || box.current === null) return;
    const { scrollTop, clientHeight } = box.current;
    box.current.scrollTop = Math.min(
      row.offsetTop,
      Math.max(scrollTop, row.offsetTop + row.offsetHeight + below - clientHeight),
    );
  }, [selected, passed, rows.length]);

  const timeChars = Math.max(0, ...rows.map(({ atMs }) => describeMs(atMs).length));
  const x = (who: string = ''): string => percent(tracks.indexOf(who) + 0.5, tracks.length);
  const y = (place: number): number => (tops[place] ?? 0) + DOT_Y;
  const colour = (who: string = ''): string => `term-${(tracks.indexOf(who) + 1) % COLOURS}`;
  return (
    <div class="story" ref={box} role="group" aria-label="Story" tabIndex={0}>
      <div style={{ '--lanes': `min(18%, ${tracks.length * TRACK}px)`, '--time': `${timeChars}ch` }}>
        <svg role="img" aria-label="Diagram of the story. Each row names the step that sent its message.">
          {tracks.map((who) => (
            <line class="lane" x1={x(who)} x2={x(who)} y2="100%" />
          ))}
          {rows.flatMap(({ who, sentIn = [] }, place) =>
            sentIn
              .map(placeOf)
              .filter((from) => from >= 0 && who !== FAULT)
              .map((from) => (
                <line
                  class={place === selected || from === selected ? 'cause' : 'arrow'}
                  x1={x(trackOfRow[from])}
                  y1={y(from)}
                  x2={x(trackOfRow[place])}
                  y2={y(place)}
                />
              )),
          )}
          {trackOfRow.map(
            (who, place) =>
              tracks.includes(who) && (
                <circle class={colour(who)} cx={x(who)} cy={y(place)} r={place === selected ? 6 : 4} />
              ),
          )}
        </svg>
        <ol ref={list}>
          {rows.map((row, place) => (
            <Row
              row={row}
              colour={row.who === FAULT ? 'fault' : colour(trackOfRow[place])}
              isSelected={isSelected(row)}
              isPassed={place === passed}
            />
          ))}
        </ol>
      </div>
    </div>
  );
}

function Row({
  row,
  colour,
  isSelected,
  isPassed,
}: {
  readonly row: PageRow;
  readonly colour: string;
  readonly isSelected: boolean;
  readonly isPassed: boolean;
}): VNode {
  const { step, atMs, who, parts, mark, request, source, fault, lastChange, folded } = row;
  const [what, ...results] = parts;
  const cells = (
    <>
      <span class="faint">{step}</span>
      <span class="faint">{describeMs(atMs)}</span>
      <span>
        <b class={colour}>{request === undefined ? who : `${request} ${who}`}</b> {what}
        {folded && <em class="tag">{describeFolded(folded)}</em>}
        <span class="faint">
          {[...results, ...(source === undefined ? [] : [`at ${source}`])]
            .map((result) => `; ${result}`)
            .join('')}
        </span>
        {lastChange !== undefined && (
          <em class="tag last-change" title="The broken property reads this.">
            last change of {lastChange}
          </em>
        )}
        {fault !== undefined && <mark>{`${FAULT}: ${fault}`}</mark>}
        {mark !== undefined && <mark>{mark}</mark>}
      </span>
    </>
  );
  return (
    <li class={isPassed ? 'passed' : undefined}>
      {!isStep(row) ? (
        <div>{cells}</div>
      ) : (
        <button aria-current={isSelected ? 'step' : undefined} onClick={() => goToRow(row)}>
          {cells}
        </button>
      )}
    </li>
  );
}
