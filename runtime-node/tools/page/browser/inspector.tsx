/** The current moment as text: its event, messages, requests and states. */

import type { VNode } from 'preact';
import type { CallRow, Flight, StateDetails, StepDetails, View } from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { kindOf } from './cluster.js';
import { lose } from './controls.js';
import { EventLink, Lines, Panel, Scrolls } from './parts.js';
import { look } from './player.js';
import { labelOf, memberOf, words } from './words.js';

export function StepPanel({
  step: { node, input, effects, changes, chain, hasUnknownSender },
  n,
}: {
  readonly step: StepDetails;
  readonly n: number;
}): VNode {
  return (
    <Panel title={`${capitalized(words().line)} ${n} in full, on ${memberOf(node)}`} kind="step">
      <div class="halves">
        <div>
          <Lines title="Input and effects" lines={[input, ...effects.map((effect) => `→ ${effect}`)]} />
          {changes.length > 0 && <Lines title="State changes" lines={changes} />}
        </div>
        <div>
          <h3>Causal chain, newest first</h3>
          <ul aria-label="Causal chain">
            {chain.map((link) => (
              <li>
                <EventLink n={link.n} />
                <span>{link.text}</span>
              </li>
            ))}
          </ul>
          {hasUnknownSender && <p class="faint">The step that sent one of these messages is not known.</p>}
        </div>
      </div>
    </Panel>
  );
}

export function FlightsPanel({
  flights,
  canLose,
}: {
  readonly flights: readonly Flight[];
  readonly canLose: boolean;
}): VNode {
  return (
    <Panel title="Messages in flight">
      <Scrolls title="Messages" kind="short">
        <ul>
          {flights.map((flight) => {
            const { from, to, text, arrives, isWaiting, isUnknown } = flight;
            return (
              <li>
                <i class={`flight ${kindOf(flight)}`} />
                <span>
                  {labelOf(from)} → {labelOf(to)}: {text}
                  {arrives
                    ? ''
                    : isWaiting
                      ? ' (still on its way)'
                      : isUnknown
                        ? ' (arrival not known)'
                        : ' (never arrives)'}
                </span>
                {canLose && arrives && from !== 0 && (
                  <button
                    aria-label={`Lose ${flight.type} from ${labelOf(from)} to ${labelOf(to)}`}
                    onClick={() => lose(flight)}
                  >
                    Lose
                  </button>
                )}
              </li>
            );
          })}
        </ul>
      </Scrolls>
    </Panel>
  );
}

export function CallsPanel({ calls }: { readonly calls: readonly CallRow[] }): VNode {
  return (
    <Panel title="Client requests">
      <Scrolls title="Requests, newest first" kind="short">
        <ul>
          {calls.toReversed().map(({ n, node, text, answer }) => (
            <li>
              <EventLink n={n} />
              <span>
                {memberOf(node)}: {text} → <b>{answer?.text ?? 'no answer yet'}</b>
              </span>
              {answer && <EventLink n={answer.n} />}
            </li>
          ))}
        </ul>
      </Scrolls>
    </Panel>
  );
}

export function StatePanel({
  state: { summary, fields, more },
  view: { node, path },
}: {
  readonly state: StateDetails;
  readonly view: View;
}): VNode {
  return (
    <Panel title={`State of ${memberOf(node)}`}>
      <Lines title="Summary" lines={summary} />
      <details hidden={fields.length === 0 && path.length === 0}>
        <summary>All fields</summary>
        <div class="row">
          {['state', ...path].map((name, depth) => (
            <button onClick={() => look({ path: path.slice(0, depth) })}>{name}</button>
          ))}
        </div>
        <ul>
          {fields.map(({ name, text, hasParts }) => (
            <li>
              {hasParts ? (
                <button class="link" onClick={() => look({ path: [...path, name] })}>
                  {name} …
                </button>
              ) : (
                <span>
                  {name}: {text}
                </span>
              )}
            </li>
          ))}
          {more > 0 && <li>… and {more} more</li>}
        </ul>
      </details>
    </Panel>
  );
}
