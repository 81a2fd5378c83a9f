import { STORE_VIEWS } from '../../../sim/page/store-views.js';
import { decodeText } from '../../../runtime-node/adapter/support/decode-text.js';
import type { AnySystem, KeyValueScenario } from '../../../sim/index.js';
import { recordRun } from '../store/trace/record-run.js';
import { formatTrace } from '../../../sim/trace/record.js';
import type { Intent } from '../../../sim/page/actions.js';
import { openSession } from '../../../sim/page/open-session.js';
import type { Frame, RunFrame, Selection, Source } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';

/** A session that does all its work before it gives a frame. */
export function view(source: Source, own?: AnySystem, actions?: unknown, reader?: SourceReader) {
  const session = openSession(
    { type: 'Open', source, actions },
    decodeText,
    () => STORE_VIEWS,
    own,
    [],
    reader,
  );
  const at = (position: Selection, node = 1) => {
    while (session.approach(position) || session.work() !== undefined);
    return session.picture({ position, group: 1, node, path: [] }) as Frame & { run: RunFrame };
  };
  const act = (atUs: number, intent: Intent) => session.handle({ type: 'Act', action: { ...intent, atUs } });
  return { session, at, act, scenario: () => session.scenario() as KeyValueScenario };
}

export function fileOf(content: string | Uint8Array): Source {
  return { type: 'Files', files: [{ name: 'given', bytes: Buffer.from(content) }] };
}

/** A short run in which a lease read gives an old value. */
export function staleRead(): KeyValueScenario {
  const { session, at, act, scenario } = view({ type: 'Lesson', id: 'leases' });
  session.handle({ type: 'Solve' });
  act(at({ atUs: 6_000_000 }).atUs, { type: 'Finish' });
  return scenario();
}

export function traceOf(scenario: KeyValueScenario): string {
  const { report, lines } = recordRun(scenario);
  return formatTrace({ version: '1', about: '', scenario, failure: report.failure ?? null }, lines);
}
