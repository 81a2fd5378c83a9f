/** Some suites make a Postgres schema for each test file or worker. All of those get one name, so that the simulator needs only one. */

import type { DatabaseEvent, Event, Variables } from './events.js';

export const WORKER_SCHEMA = 'worker_schema';

type Thread = readonly Event[];

export function withOneSchema(threads: readonly Thread[]): readonly Thread[] {
  const parts = threads.map(partsOf);
  if (new Set(parts.flat().flatMap(({ schema }) => schema ?? [])).size < 2) return threads;
  return parts.map((all) =>
    all.flatMap(({ events, schema }) =>
      schema === undefined ? events : events.map((event) => renamed(event, schema)),
    ),
  );
}

/** Cuts a thread where its variables or its test file change. Each part has the schema that its variables or its search path select. */
function partsOf(
  thread: Thread,
): readonly { readonly events: Thread; readonly schema: string | undefined }[] {
  const parts: { events: Event[]; schema: string | undefined }[] = [];
  let variables: Variables = {};
  let file: string | undefined;
  for (const [place, event] of thread.entries()) {
    const isNewFile =
      event.type === 'request' && event.file !== file && thread[place - 1]?.type !== 'variables';
    if (place === 0 || event.type === 'variables' || isNewFile)
      parts.push({ events: [], schema: parts.at(-1)?.schema });
    const part = parts.at(-1) as (typeof parts)[number];
    part.events.push(event);
    if (event.type === 'variables') variables = event.values;
    else if (event.type === 'request') ({ file } = event);
    else if (event.type === 'database') part.schema = selectedBy(event, variables);
  }
  return parts;
}

/** A generated name has a digit, and so cannot be a word of SQL. */
function selectedBy({ definitions }: DatabaseEvent, variables: Variables): string | undefined {
  const words = Object.values(variables).flatMap((value) => value.split(/%[\dA-F]{2}|[^\w-]/));
  return definitions.find(
    ({ schema, isVisible }) => /^(?=.*\d)[\w-]{5,}$/.test(schema) && (isVisible || words.includes(schema)),
  )?.schema;
}

function renamed(event: Event, schema: string): Event {
  const name = new RegExp(String.raw`(?<=^|%[\dA-F]{2}|[^\w-])${schema}(?![\w-])`, 'g');
  const changed = JSON.parse(JSON.stringify(event).replace(name, WORKER_SCHEMA)) as Event;
  return changed.type === 'dump'
    ? { ...changed, settings: [...changed.settings, `search_path=${WORKER_SCHEMA}, public`] }
    : changed;
}
