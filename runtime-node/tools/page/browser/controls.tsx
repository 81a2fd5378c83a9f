/** Faults and requests for the selected node. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { KEY_REQUESTS, type KeyRequest } from '../../../../sim/scenario/intervention.js';
import type { NodeAction } from '../../../../sim/page/actions.js';
import type { ClusterPicture, Controls, Flight, NodePicture } from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { act, send } from './player.js';
import { labelOf, memberOf, words } from './words.js';

export function toggleLink(cluster: ClusterPicture, node: number, other: number): void {
  const fault = faultOfLink(cluster, node, other);
  act(fault === undefined ? { type: 'Cut', node, other } : { type: 'End', fault });
}

function faultOfLink({ cuts }: ClusterPicture, a: number, b: number): number | undefined {
  return cuts.find(({ from, to }) => from === Math.min(a, b) && to === Math.max(a, b))?.fault;
}

export function lose({ from, to, nth, sentUs, arrives }: Flight): void {
  if (from !== 0 && arrives)
    void send({ type: 'Act', action: { type: 'Lose', atUs: sentUs, from, to, nth } });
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
        {state} Go back in time to add {lasting ? 'a fault' : 'one'}.
      </p>
    );
  }
  const lasting = (type: string): number | undefined =>
    faults.find((one) => one.node === node && one.type === type)?.fault;
  const button = (type: NodeAction, begin: string, end = '', fault = lasting(type)): VNode => (
    <button
      class={fault === undefined ? '' : 'active'}
      onClick={() => act(fault === undefined ? { type, node } : { type: 'End', fault })}
    >
      {fault === undefined ? begin : end}
    </button>
  );
  const drift = lasting('ClockDrift');
  const others = cluster.nodes.filter((other) => other.node !== node);
  return (
    <>
      {others.length > 0 && (
        <p class="faint">Click to select a {words().noun}, cut a link or lose a message.</p>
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
              aria-pressed={faultOfLink(cluster, node, other) !== undefined}
              onClick={() => toggleLink(cluster, node, other)}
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
            <button aria-label={`End: ${text}`} onClick={() => act({ type: 'End', fault })}>
              End
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}

export function RequestControls({
  controls: { requests, asks },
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
        <button onClick={() => ask()}>Send a request</button>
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
                disabled={key === ''}
                onClick={() => ask({ type, key, ...(type === 'write' && { value }) })}
              >
                {capitalized(type)}
              </button>
            ))}
          </div>
        </>
      )}
      <ul aria-label="Your requests" aria-live="polite">
        {asks.map(({ id, request, answer, node: asked }) => (
          <li>
            <span>
              {id}. {[request?.type ?? 'request', request?.key, request?.otherKey, request?.value].join(' ')}{' '}
              at {memberOf(asked)} → <b>{answer ?? 'no answer yet'}</b>
            </span>
            {request?.type === 'write' && request.otherKey === undefined && (
              <button
                aria-label={`Retry request ${id}`}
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
