/** The text and the task of a lesson. */

import type { VNode } from 'preact';
import type { LessonFrame } from '../../../../sim/page/protocol.js';
import { goTo, player, send, togglePlay } from './player.js';

export function LessonPanel({
  lesson: { text, paper, startUs, goals, missed, conclusion },
}: {
  readonly lesson: LessonFrame;
}): VNode {
  const solve = async (): Promise<void> => {
    const { error } = await send({ type: 'Solve' });
    if (error === undefined && !player.isPlaying) togglePlay();
  };
  return (
    <section class="panel halves" aria-label="Lesson">
      <div>
        {text.map((paragraph) => (
          <p>{paragraph}</p>
        ))}
        <p class="faint">Read more: {paper}.</p>
      </div>
      <div aria-live="polite">
        <h2>Your task</h2>
        <ol>
          {goals.map((goal) => (
            <li>
              {goal.isMet && <b class="done">Done: </b>}
              {goal.text}
            </li>
          ))}
        </ol>
        {missed !== undefined && (
          <p class="verdict">
            <b>Too late.</b> {missed} Go back to the start, and try again.
          </p>
        )}
        {conclusion !== undefined && (
          <p class="verdict">
            <b>Solved.</b> {conclusion}
          </p>
        )}
        <div class="row">
          {conclusion === undefined && <button onClick={() => void solve()}>Show a solution</button>}
          <button onClick={() => goTo({ atUs: startUs })}>Back to the start</button>
          {conclusion === undefined && <span class="faint">The run pauses after each goal.</span>}
        </div>
      </div>
    </section>
  );
}
