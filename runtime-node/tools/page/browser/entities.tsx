/** The entities of a real cluster. The panel asks only after a click, because a refusal is audited and may ask for a password. */

import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { LiveReport } from '../../../../sim/live/report.js';
import {
  addressIn,
  hiddenOutboxText,
  historyTable,
  outboxTable,
  revisionText,
  stuckTable,
  timerTable,
  uncheckedPartitions,
  type Cells,
  type EntityAddress,
} from '../../../store/protocol/entity-views.js';
import type { OutboxItem, StuckAnswer } from '../../../store/protocol/outbox-answers.js';
import { useAsking } from './asking.js';
import {
  changeMessage,
  findStuck,
  listIds,
  MAX_IDS,
  readEntity,
  type Listed,
  type Shown,
} from './entity-requests.js';
import { Choice, Lines, Panel, Scrolls, Table } from './parts.js';

interface Actions {
  readonly show: (address: EntityAddress) => void;
  readonly change: (verb: 'retry' | 'drop', from: EntityAddress, item: OutboxItem) => void;
}

export function EntityPanel({
  live,
  types,
}: {
  readonly live: LiveReport;
  readonly types: readonly string[];
}): VNode {
  const [name, setName] = useState(types[0] ?? '');
  const [id, setId] = useState('');
  const [adminKey, setAdminKey] = useState('');
  const [listed, setListed] = useState<Listed>();
  const [shown, setShown] = useState<Shown>();
  const [stuck, setStuck] = useState<StuckAnswer>();
  const { isBusy, run, outcome } = useAsking();

  const show = (address: EntityAddress): Promise<void> => {
    setShown(undefined);
    return readEntity(address).then(setShown);
  };
  const actions: Actions = {
    show: (address) => run(() => show(address)),
    change(verb, from, item) {
      if (verb === 'drop' && !confirm(`Drop this message to ${item.to}? This cannot be undone.`)) return;
      run(async () => {
        const { reason } = await changeMessage(verb, { ...from, message: item.id }, adminKey);
        // The change has succeeded even if these refreshes fail: a drop may have destroyed the entity.
        if (stuck) setStuck(await findStuck().catch(() => undefined));
        if (shown) setShown(await readEntity(shown.address).catch(() => undefined));
        return `Message ${item.id}: ${reason}.`;
      });
    },
  };
  const mayChange = (stuck?.count ?? 0) > 0 || shown?.newest.outbox?.some(isStuck) === true;

  return (
    <Panel title="Entities" kind="entities">
      <div class="row" aria-busy={isBusy}>
        <Choice label="Type" value={name} options={types} onChoice={setName} />
        <label>
          Id or prefix <input value={id} onInput={({ currentTarget }) => setId(currentTarget.value)} />
        </label>
        <button onClick={() => run(() => listIds(name, id).then(setListed))}>List</button>
        <button onClick={() => actions.show({ name, id })}>Show</button>
        <button onClick={() => run(() => findStuck().then(setStuck))}>Find stuck messages</button>
        {mayChange && (
          <label>
            Admin key, if needed{' '}
            <input
              type="password"
              value={adminKey}
              onInput={({ currentTarget }) => setAdminKey(currentTarget.value)}
            />
          </label>
        )}
      </div>
      {outcome}
      {stuck && <StuckMessages answer={stuck} live={live} actions={actions} />}
      {listed && <Ids listed={listed} actions={actions} />}
      {shown && <OneEntity shown={shown} actions={actions} />}
    </Panel>
  );
}

function Ids({
  listed: { name, ids, hasMore },
  actions,
}: {
  readonly listed: Listed;
  readonly actions: Actions;
}): VNode {
  return (
    <>
      <h3>Ids of {name}</h3>
      <Scrolls title="Ids" kind="row">
        {ids.length === 0 && <span class="faint">None.</span>}
        {ids.map((id) => (
          <button class="link" onClick={() => actions.show({ name, id })}>
            {id}
          </button>
        ))}
      </Scrolls>
      {hasMore && (
        <p class="faint">These are {MAX_IDS} of more ids. Give a prefix, or use the command line.</p>
      )}
    </>
  );
}

function OneEntity({
  shown: { address, newest, history },
  actions,
}: {
  readonly shown: Shown;
  readonly actions: Actions;
}): VNode {
  return (
    <>
      <h3>
        {address.name}/{address.id}
      </h3>
      <p>
        {revisionText(newest)} <button onClick={() => actions.show(address)}>Refresh</button>
      </p>
      <Lines title="State" lines={[JSON.stringify(newest.state, null, 2)]} />
      <Titled title="Timers" {...timerTable(newest)} />
      <Titled
        title="Undelivered messages and open calls"
        {...withButtons(
          outboxTable(newest),
          (newest.outbox ?? []).map((item) => buttonsOf(actions, address, item)),
        )}
      />
      {newest.outboxCount !== undefined && <p class="faint">{hiddenOutboxText(newest)}</p>}
      <Titled title="History" {...historyTable(history.toReversed())} />
    </>
  );
}

function StuckMessages({
  answer,
  live,
  actions,
}: {
  readonly answer: StuckAnswer;
  readonly live: LiveReport;
  readonly actions: Actions;
}): VNode {
  const { stuck, count } = answer;
  const senders = stuck.map(({ from }) => addressIn(from) as EntityAddress);
  const { head, rows } = withButtons(
    stuckTable(stuck),
    stuck.map(({ kind, ...item }, i) =>
      kind === 'timer' ? '' : buttonsOf(actions, senders[i] as EntityAddress, { ...item, kind }),
    ),
  );
  const unchecked = uncheckedPartitions([answer]).map((group) => {
    const leader = live.partitions.find(({ partition }) => partition === group)?.leader;
    return leader ? `${group} (node ${leader})` : `${group}`;
  });
  return (
    <>
      <Titled
        title="Stuck messages"
        head={head}
        rows={rows.map(([from, ...rest], i) => [
          <button class="link" onClick={() => actions.show(senders[i] as EntityAddress)}>
            {from}
          </button>,
          ...rest,
        ])}
      />
      {count > stuck.length && <p class="faint">{count - stuck.length} more are not shown.</p>}
      {unchecked.length > 0 && (
        <p>
          <b>Not checked:</b> partitions {unchecked.join(', ')}. Open the pages of their leaders, or run{' '}
          <code>wavetank entity stuck</code>.
        </p>
      )}
    </>
  );
}

function isStuck({ error }: OutboxItem): boolean {
  return error !== undefined;
}

function buttonsOf({ change }: Actions, from: EntityAddress, item: OutboxItem): ComponentChildren {
  return (
    isStuck(item) && (
      <>
        <button onClick={() => change('retry', from, item)}>Retry</button>
        <button onClick={() => change('drop', from, item)}>Drop</button>
      </>
    )
  );
}

type Rows = Omit<Parameters<typeof Table>[0], 'title'>;

function withButtons({ head, rows }: Cells, buttons: readonly ComponentChildren[]): Rows {
  return { head: [...head, 'actions'], rows: rows.map((cells, i) => [...cells, buttons[i]]) };
}

function Titled(table: Parameters<typeof Table>[0]): VNode {
  return (
    <>
      <h3>{table.title}</h3>
      <Table {...table} />
    </>
  );
}
