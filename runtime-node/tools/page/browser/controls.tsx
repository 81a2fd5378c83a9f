/** Faults and requests for the selected node. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { KEY_REQUESTS, type KeyRequest, type ManualRequest } from '../../../../sim/scenario/intervention.js';
import type { NodeAction } from '../../../../sim/page/actions.js';
import type { ClusterPicture, Controls, Cut, Flight, NodePicture } from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { act, player, send, update } from './player.js';
import { labelOf, memberOf, words } from './words.js';

/** A link that a wider fault has cut stays as it is, because ending that fault would heal other links too. */
export function toggleLink(cluster: ClusterPicture, { faults }: Controls, node: number, other: number): void {
  const cuts = cutsOf(cluster, node, other);
  const own = cuts.find(({ isOfLink }) => isOfLink);
  const wider = faults.find(({ fault }) => fault === cuts[0]?.fault);
  if (own !== undefined) act({ type: 'End', fault: own.fault });
  else if (wider === undefined) act({ type: 'Cut', node, other });
  else update({ notice: `This link is cut already: ${wider.text}. End that fault to restore the link.` });
}

function cutsOf({ cuts }: ClusterPicture, a: number, b: number): readonly Cut[] {
  return cuts.filter(({ from, to }) => from === Math.min(a, b) && to === Math.max(a, b));
}

export function lose({ from, to, nth, sentUs, arrives, type }: Flight): void {
  if (from === 0 || !arrives) return;
  const before = player.frame?.run?.branch;
  void send({ type: 'Act', action: { type: 'Lose', atUs: sentUs, from, to, nth } }).then(({ frame }) => {
    if (frame === undefined) return;
    const what = `${type} from ${labelOf(from)} to ${labelOf(to)}`;
    update({ notice: `In branch ${frame.run?.branch}, ${what} is lost. In branch ${before}, it arrives.` });
  });
}

export function FaultControls({
  controls,
  selected: { node, role },
  cluster,
}: {
  readonly controls: Controls;
  readonly selected: NodePicture;
  readonly cluster: ClusterPicture;
}): VNode {
  const { faults, isCalm, canChangeMembers } = controls;
  if (isCalm) {
    const lasting = faults.find(({ type }) => type === 'lasting');
    const state = lasting ? `A condition lasts: ${lasting.text}.` : 'The faults of this run have ended here.';
    return (
      <p class="faint">
        {state} {controls.canResume ? 'Click "Go on from the healing"' : 'Go back in time'} to add{' '}
        {lasting ? 'a fault' : 'one'}.
      </p>
    );
  }
  const lasting = (type: string): number | undefined =>
    faults.find((one) => one.node === node && one.type === type)?.fault;
  const button = (type: NodeAction, begin: string, end = '', fault = lasting(type)): VNode => (
    <button
      class={fault === undefined ? '' : 'active'}
      onClick={once(() => act(fault === undefined ? { type, node } : { type: 'End', fault }))}
    >
      {fault === undefined ? begin : end}
    </button>
  );
  const drift = lasting('ClockDrift');
  const others = cluster.nodes.filter((other) => other.node !== node);
  return (
    <>
      {others.length > 0 && (
        <p class="faint">
          Click to select a {words().noun} or cut a link. Pause, and click a message to lose it.
        </p>
      )}
      <div class="row">
        {button('Crash', capitalized(words().crash), 'Restart')}
        {others.length > 0 && button('Isolate', 'Isolate', 'Reconnect')}
        {button('SlowDisk', 'Slow disk', 'Normal disk')}
        {button('SlowClock', 'Slow clock', 'Normal clock', drift)}
        {drift === undefined && button('FastClock', 'Fast clock')}
        {button('JumpClock', 'Wall clock +1 min')}
        {canChangeMembers &&
          (role === 'off' ? button('Join', 'Add to cluster') : button('Leave', 'Remove from cluster'))}
      </div>
      {others.length > 0 && (
        <div class="row">
          Cut link to
          {others.map(({ node: other }) => (
            <button
              aria-label={`Cut link to ${labelOf(other)}`}
              aria-pressed={cutsOf(cluster, node, other).length > 0}
              onClick={once(() => toggleLink(cluster, controls, node, other))}
            >
              {labelOf(other)}
            </button>
          ))}
        </div>
      )}
      <ul aria-label="Faults">
        {faults.map(({ fault, text }) => (
          <li>
            <span>{text}</span>
            <button aria-label={`End: ${text}`} onClick={once(() => act({ type: 'End', fault }))}>
              End
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}

/** The first click of a double click may have changed the button, so the second would undo it. */
function once(handle: () => void): (event: MouseEvent) => void {
  return ({ detail }) => {
    if (detail < 2) handle();
  };
}

export function describeAsk({ id, request, node }: Pick<ManualRequest, 'id' | 'request' | 'node'>): string {
  const words = [
    request?.type ?? 'request',
    request?.key ?? [],
    request?.otherKey ?? [],
    request?.value ?? [],
  ];
  return `${id}. ${words.flat().join(' ')} at ${memberOf(node)}`;
}

export function RequestControls({
  controls: { requests, asks, canAsk, clients },
  node,
}: {
  readonly controls: Controls;
  readonly node: number;
}): VNode | null {
  const [key, setKey] = useState('colour');
  const [value, setValue] = useState('green');
  if (requests === 'none') return null;
  const ask = (request?: KeyRequest): void =>
    act(({ run }) => ({ type: 'Ask', node, id: run?.controls?.nextId ?? 1, ...(request && { request }) }));
  return (
    <>
      <h3>Ask {memberOf(node)}</h3>
      {requests === 'drawn' ? (
        <button disabled={!canAsk} onClick={() => ask()}>
          Send a request
        </button>
      ) : (
        <>
          <div class="row">
            <label>
              Key{' '}
              <input
                value={key}
                maxLength={100}
                onInput={({ currentTarget }) => setKey(currentTarget.value)}
              />
            </label>
            <label>
              Value{' '}
              <input
                value={value}
                maxLength={1_000}
                onInput={({ currentTarget }) => setValue(currentTarget.value)}
              />
            </label>
          </div>
          <div class="row">
            {KEY_REQUESTS.map((type) => (
              <button
                disabled={key === '' || !canAsk}
                onClick={() => ask({ type, key, ...(type === 'write' && { value }) })}
              >
                {capitalized(type)}
              </button>
            ))}
          </div>
        </>
      )}
      {clients > 0 && (
        <p class="faint">
          Besides you, {clients === 1 ? 'a simulated client sends' : `${clients} simulated clients send`}{' '}
          requests
          {requests === 'keys' && ', for keys such as key-0'}.
        </p>
      )}
      <ul aria-label="Your requests" aria-live="polite">
        {asks.map(({ id, request, answer, node: asked }) => (
          <li>
            <span>
              {describeAsk({ id, node: asked, ...(request && { request }) })} →{' '}
              <b>{answer ?? 'no answer yet'}</b>
            </span>
            {request?.type === 'write' && request.otherKey === undefined && (
              <button
                aria-label={`Retry request ${id}`}
                disabled={!canAsk}
                onClick={() => act({ type: 'Ask', node, id, request })}
              >
                Retry
              </button>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}
