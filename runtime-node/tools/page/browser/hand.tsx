/** A manual run: the possible next steps of each node and client, beside the nodes and the steps so far. */

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type {
  Frame,
  HandButton,
  HandFrame,
  HandMenu,
  HandNode,
  WaitingMessage,
} from '../../../../sim/page/protocol.js';
import { NodesPanel } from './cluster.js';
import { Panel } from './parts.js';
import { send } from './player.js';
import { Story } from './story.js';

/** The number of messages shown for a node; the others are folded away. */
const SHOWN_MESSAGES = 3;

export function HandPanels({
  frame,
  hand: { menu, rows },
}: {
  readonly frame: Frame;
  readonly hand: HandFrame;
}): VNode {
  const box = useRef<HTMLDivElement>(null);
  // A message's button disappears with the message, so keyboard focus moves here.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) box.current?.focus({ preventScroll: true });
  }, [frame.run?.actions.length]);
  return (
    <div class="opening">
      <Panel title="Choose the next step" kind="hand">
        <div class="choices" ref={box} role="group" aria-label="Steps" tabIndex={0}>
          <ClientChoices menu={menu} />
          {menu.nodes.map((node) => (
            <NodeChoices key={node.node} choices={node} />
          ))}
        </div>
      </Panel>
      <div class="stack beside so-far">
        <NodesPanel picture={frame.cluster} n={frame.n} />
        <Panel title="The steps so far">
          {rows.length === 0 ? (
            <p class="faint">All nodes have started.</p>
          ) : (
            <Story rows={rows} n={frame.n} />
          )}
        </Panel>
      </div>
    </div>
  );
}

function NodeChoices({
  choices: { node, isDown, isOverdue, buttons, messages, more, copies },
}: {
  readonly choices: HandNode;
}): VNode {
  const older = messages.slice(SHOWN_MESSAGES);
  const list = (all: readonly WaitingMessage[], verb: string): VNode => (
    <ul>
      {all.map(({ from, ageMs, deliver, lose }) => (
        <li key={deliver.key}>
          <Press button={deliver} label={`${verb} from ${from} to ${node}: ${deliver.text}`} kind="message" />
          <span class="faint">
            from {from}
            {ageMs > 0 && `, ${ageMs} ms ago`}
          </span>
          {lose && <Press button={lose} label={`Lose from ${from} to ${node}: ${deliver.text}`} />}
        </li>
      ))}
    </ul>
  );
  return (
    <div>
      <div class="row">
        <h3>
          Node {node}
          {isDown && ' is down'}
        </h3>
        {buttons.map((button) => (
          <Press key={button.key} button={button} label={`Node ${node}: ${button.text}`} />
        ))}
        {isOverdue && <span class="faint">The timer is overdue, so it fires first.</span>}
      </div>
      {list(messages.slice(0, SHOWN_MESSAGES), 'Deliver')}
      <div class="folded">
        {older.length > 0 && (
          <details key="older">
            <summary class="faint">
              {older.length + more} more to node {node}
            </summary>
            {list(older, 'Deliver')}
            {more > 0 && <div class="faint">The last {more} appear when others are gone.</div>}
          </details>
        )}
        {copies.length > 0 && (
          <details key="copies">
            <summary class="faint">Repeat a message to node {node}</summary>
            {list(copies, 'Repeat')}
          </details>
        )}
      </div>
    </div>
  );
}

function ClientChoices({ menu: { requests, wait } }: { readonly menu: HandMenu }): VNode {
  const list = (all: HandMenu['requests']): VNode => (
    <ul class="requests">
      {all.map(({ client, text, isOpen, targets }) => (
        <li>
          <span>
            client {client}
            {isOpen && ' again'}: {text} →
          </span>
          {targets.map((button) => (
            <Press
              button={button}
              label={`Client ${client} asks node ${button.text}${isOpen ? ' again' : ''}: ${text}`}
            />
          ))}
        </li>
      ))}
    </ul>
  );
  const others = requests.filter(({ client }) => client > 1);
  return (
    <div>
      <div class="row">
        {requests.length > 0 && <h3>Ask a node</h3>}
        {list(requests.filter(({ client }) => client === 1))}
        {wait && <Press button={wait} label={wait.text} kind="wait" />}
      </div>
      {others.length > 0 && (
        <details>
          <summary class="faint">Other clients</summary>
          {list(others)}
        </details>
      )}
    </div>
  );
}

function Press({
  button: { key, text, obstacle },
  label,
  kind = '',
}: {
  readonly button: HandButton;
  readonly label: string;
  readonly kind?: string;
}): VNode {
  return (
    <button
      class={kind}
      aria-label={label}
      title={obstacle}
      disabled={obstacle !== undefined}
      onClick={() => void send({ type: 'Press', key })}
    >
      {text}
    </button>
  );
}
