/** The request of the selected step of a service: what was asked and answered, and the rows that it has changed. */

import type { VNode } from 'preact';
import type { RequestStep, RequestStory, TableChange } from '../../../../sim/story/request.js';
import { EventLink, Panel } from './parts.js';

export function RequestPanel({ label, who, asked, answer, commits, writes, more }: RequestStory): VNode {
  const isChanging =
    writes.length > 0 || commits.some(({ tables, notes }) => tables.length + notes.length > 0);
  return (
    <Panel
      title={label === undefined ? `A transaction of ${who}` : `Request ${label} of ${who}`}
      kind="request"
    >
      <ul>
        {asked && <Line {...asked} />}
        {answer ? <Line {...answer} /> : asked && <li>It gets no answer in this run.</li>}
        {writes.map(({ step, text, isCommitted }) => (
          <Line step={step} text={isCommitted ? text : `${text} (not committed)`} />
        ))}
      </ul>
      {commits.map(({ step, tables, notes }) => (
        <>
          {tables.length > 0 && (
            <h3>
              Rows that changed in step <EventLink n={step} />
            </h3>
          )}
          <div class="changes">
            {tables.map((table) => (
              <Changes {...table} />
            ))}
          </div>
          {notes.map((note) => (
            <p class="faint">{note}</p>
          ))}
        </>
      ))}
      {!isChanging && <p class="faint">It writes no row, key or file.</p>}
      {more > 0 && <p class="faint">It has {more} more commits or writes.</p>}
    </Panel>
  );
}

function Line({ step, text }: RequestStep): VNode {
  return (
    <li>
      <EventLink n={step} />
      <span>{text}</span>
    </li>
  );
}

/** A row is a list of fields, which wraps where a wide table would be cut off. The changed fields come first. */
function Changes({ name, columns, rows, more }: TableChange): VNode {
  return (
    <>
      {rows.map(({ before, after }) => {
        const fields = columns.map((column, place) => {
          const value = (after ?? before)?.[place];
          return { column, value, was: before?.[place] === value ? undefined : before?.[place] };
        });
        return (
          <div>
            <b>
              {before === undefined ? 'new in' : after === undefined ? 'gone from' : 'changed in'} {name}
            </b>
            {fields
              .toSorted((a, b) => Number(a.was === undefined) - Number(b.was === undefined))
              .map(({ column, value, was }) => (
                <span>
                  <span class="faint">{column}</span>{' '}
                  {was === undefined ? value : <mark>{`${was} → ${value}`}</mark>}
                </span>
              ))}
          </div>
        );
      })}
      {more > 0 && (
        <p class="faint">
          {more} more rows of {name} have changed.
        </p>
      )}
    </>
  );
}
