/** The end of a run without a failure: its verdict, what was checked, and what became of the user's requests. */

import type { VNode } from 'preact';
import type { AskRow, RunFrame } from '../../../../sim/page/protocol.js';
import { describeAsk } from './controls.js';

export function VerdictPanel({ run: { verdict, checks } }: { readonly run: RunFrame }): VNode {
  return (
    <section class={`verdict ${verdict}`} role="status">
      <b>The run has ended. Verdict: {verdict}.</b>
      {checks && (
        <>
          <p>
            {checks.checked.length > 0 && `Checked: ${checks.checked.join('; ')}. `}
            {checks.idle.length > 0 && `These had nothing to check: ${checks.idle.join('; ')}. `}
            {checks.operations > 0 &&
              `Of ${checks.operations} operations of clients, ${checks.answered} got a final answer.`}
          </p>
          {checks.asks.length > 0 && (
            <ul aria-label="What became of each request" tabIndex={0}>
              {checks.earlier > 0 && <li class="faint">{checks.earlier} earlier requests are left out.</li>}
              {checks.asks.map((ask) => (
                <li>
                  <span>
                    {describeAsk(ask)} → <b>{ask.answer ?? 'no answer'}</b>. {describeEffect(ask)}
                  </span>
                </li>
              ))}
            </ul>
          )}
        </>
      )}
    </section>
  );
}

function describeEffect({ tookEffect, answer, request }: AskRow): string {
  if (tookEffect !== undefined)
    return tookEffect ? 'The write took effect.' : 'The write did not take effect.';
  const mayWrite = request === undefined || request.type === 'write';
  return answer === undefined && mayWrite ? 'It may or may not have taken effect.' : '';
}
