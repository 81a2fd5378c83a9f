/** The runs of the workflows of a real cluster: a list with filters, and one run as its steps. It asks only after a click. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { jsonOf, outboxTable, type EntityAddress } from '../../../store/protocol/entity-views.js';
import {
  RUN_STATUSES,
  runTable,
  runText,
  statusText,
  stepTable,
  whyStuck,
  whyUnchanged,
  type RunChange,
  type RunDescription,
  type RunFilter,
  type StepFilter,
} from '../../../store/protocol/run-views.js';
import { useAsking } from './asking.js';
import { isJson } from './entity-requests.js';
import { Choice, Lines, Panel, Table } from './parts.js';
import { listRuns, MAX_RUNS, readRun, tellRun, type ListedRuns } from './run-requests.js';

const ANY = 'any';
const AGES_MS: Readonly<Record<string, number>> = {
  [ANY]: 0,
  '1 minute': 60_000,
  '1 hour': 3_600_000,
  '1 day': 86_400_000,
  '7 days': 604_800_000,
  '30 days': 2_592_000_000,
};
const REASON = 'by an operator, on the page';
const QUESTIONS = {
  cancel: 'Cancel this run? It waits for its open calls, and then runs its finally blocks.',
  again: 'Cancel this run once more? That interrupts a clean-up that is not in uncancellable.',
  terminate: 'End this run at once? Its finally blocks do not run, and this cannot be undone.',
};

interface Shown {
  readonly run: RunDescription;
  readonly filter: StepFilter;
}

interface Actions {
  readonly show: (address: EntityAddress, filter?: StepFilter) => void;
  /** @param message the message as JSON. */
  readonly tell: (shown: Shown, change: RunChange, message: string) => void;
}

export function RunPanel({ types }: { readonly types: readonly string[] }): VNode {
  const [name, setName] = useState(types[0] ?? '');
  const [status, setStatus] = useState(ANY);
  const [age, setAge] = useState(ANY);
  const [version, setVersion] = useState('');
  const [id, setId] = useState('');
  const [listed, setListed] = useState<ListedRuns>();
  const [shown, setShown] = useState<Shown>();
  const { isBusy, run: ask, outcome } = useAsking();

  const list = (): Promise<void> =>
    listRuns(name, {
      status: status === ANY ? undefined : status,
      olderThanMs: AGES_MS[age] || undefined,
      version: version === '' ? undefined : Number(version),
      prefix: id,
    } as RunFilter).then(setListed);
  async function show(address: EntityAddress, filter: StepFilter): Promise<RunDescription> {
    const run = await readRun(address, filter).catch((error: unknown) => {
      setShown(undefined);
      throw error;
    });
    setShown({ run, filter });
    const runs = listed?.runs.map((old) => (old.name === run.name && old.id === run.id ? run : old));
    if (listed && runs) setListed({ ...listed, runs });
    return run;
  }
  const actions: Actions = {
    show: (address, filter = {}) => ask(async () => void (await show(address, filter))),
    tell: ({ run, filter }, change, message) =>
      ask(async () => {
        // The run may have changed since it was shown. A message to one that is gone would be stored.
        const before = await show(run, { open: filter.open });
        await tellRun(run, message);
        // The message has been handled even if this refresh fails.
        const after = await show(run, { open: filter.open }).catch(() => undefined);
        const unchanged = whyUnchanged(before, change);
        if (unchanged !== undefined) return `Unchanged: ${unchanged}.`;
        return after === undefined ? 'The message was handled.' : `The run is now ${statusText(after)}.`;
      }),
  };

  return (
    <Panel title="Workflows" kind="entities runs">
      <div class="row" aria-busy={isBusy}>
        <Choice label="Workflow" value={name} options={types} onChoice={setName} />
        <Choice label="Status" value={status} options={[ANY, ...RUN_STATUSES]} onChoice={setStatus} />
        <Choice label="Older than" value={age} options={Object.keys(AGES_MS)} onChoice={setAge} />
        <label>
          Version{' '}
          <input
            type="number"
            min={1}
            class="short"
            value={version}
            onInput={({ currentTarget }) => setVersion(currentTarget.value)}
          />
        </label>
        <label>
          Id or prefix <input value={id} onInput={({ currentTarget }) => setId(currentTarget.value)} />
        </label>
        <button onClick={() => ask(list)}>List</button>
        <button onClick={() => actions.show({ name, id })}>Show</button>
      </div>
      {outcome}
      {listed && <Runs listed={listed} actions={actions} />}
      {shown && <OneRun key={`${shown.run.name}/${shown.run.id}`} shown={shown} actions={actions} />}
    </Panel>
  );
}

function Runs({
  listed: { runs, hasMore },
  actions,
}: {
  readonly listed: ListedRuns;
  readonly actions: Actions;
}): VNode {
  const { head, rows } = runTable(runs);
  return (
    <>
      <h3>Runs</h3>
      <Table
        title="Runs"
        head={head}
        rows={rows.map(([path, ...rest], i) => [
          <button class="link" onClick={() => actions.show(runs[i] as EntityAddress)}>
            {path}
          </button>,
          ...rest,
        ])}
      />
      {hasMore && <p class="faint">These are {MAX_RUNS} of more runs. Use a filter, or the command line.</p>}
    </>
  );
}

function OneRun({
  shown,
  actions: { show, tell },
}: {
  readonly shown: Shown;
  readonly actions: Actions;
}): VNode {
  const { run, filter } = shown;
  const [signal, setSignal] = useState('');
  const [step, setStep] = useState('');
  const isOpen = run.status === 'running' || run.status === 'failed';
  const end = (verb: keyof typeof QUESTIONS) => (): void => {
    const message = verb === 'again' ? { cancel: REASON, again: true } : { [verb]: REASON };
    if (confirm(QUESTIONS[verb])) tell(shown, verb === 'again' ? 'cancel again' : verb, jsonOf(message));
  };
  const stuck = whyStuck(run);
  return (
    <>
      <h3>
        {run.name}/{run.id}
      </h3>
      <p>{runText(run)}</p>
      <div class="row">
        <button onClick={() => show(run, { open: filter.open })}>Refresh</button>
        {run.status === 'failed' && (
          <button onClick={() => tell(shown, 'resume', jsonOf({ resume: true }))}>Resume</button>
        )}
        {isOpen && statusText(run) !== 'cancelling' && <button onClick={end('cancel')}>Cancel</button>}
        {statusText(run) === 'cancelling' && <button onClick={end('again')}>Cancel again</button>}
        {isOpen && (
          <>
            <button onClick={end('terminate')}>Terminate</button>
            <label>
              Signal, as JSON{' '}
              <input value={signal} onInput={({ currentTarget }) => setSignal(currentTarget.value)} />
            </label>
            <button disabled={!isJson(signal)} onClick={() => tell(shown, 'signal', `{"signal":${signal}}`)}>
              Send
            </button>
          </>
        )}
      </div>
      {stuck !== undefined && <Lines title="Stuck" lines={[stuck]} />}
      {(stuck !== undefined || run.status === 'failed') && (
        <div class="row">
          <label>
            Step with a harmless change{' '}
            <input value={step} onInput={({ currentTarget }) => setStep(currentTarget.value)} />
          </label>
          <button disabled={step === ''} onClick={() => tell(shown, 'accept', jsonOf({ accept: step }))}>
            Accept
          </button>
        </div>
      )}
      {run.error !== undefined && <Lines title="Reason" lines={[run.error]} />}
      <Lines title="Input" lines={[jsonOf(run.input)]} />
      {'output' in run && <Lines title="Output" lines={[jsonOf(run.output)]} />}
      <h3>{filter.open ? 'Open steps' : 'Steps'}, the newest first</h3>
      <Table title="Steps" {...stepTable(run.steps.toReversed())} />
      <div class="row">
        {run.earlierSteps > 0 && (
          <button onClick={() => show(run, { ...filter, before: run.earlierSteps })}>
            {run.earlierSteps} earlier steps
          </button>
        )}
        {filter.open ? (
          <button onClick={() => show(run)}>All steps</button>
        ) : (
          run.openSteps > 0 && (
            <button onClick={() => show(run, { open: true })}>Only the {run.openSteps} open</button>
          )
        )}
      </div>
      {run.stuck.length > 0 && (
        <>
          <h3>Calls that are tried again</h3>
          <Table title="Calls that are tried again" {...outboxTable({ outbox: run.stuck })} />
        </>
      )}
    </>
  );
}
