/** The timeline at the bottom: play, step and jump. */

import type { VNode } from 'preact';
import type { Frame } from '../../../../sim/page/protocol.js';
import { Choice, percent } from './parts.js';
import { goTo, goToEnd, isMoving, step, togglePlay, update, type Player } from './player.js';
import { memberOf } from './words.js';

const SPEEDS = [0.001, 0.01, 0.05, 0.2, 0.5, 1, 5, 20];

export function Timeline({ player, frame }: { readonly player: Player; readonly frame: Frame }): VNode {
  const { place, atUs, endUs, marks, progress, run } = frame;
  const moves = isMoving(player);
  return (
    <footer aria-label="Timeline">
      <svg class="marks" aria-hidden="true">
        {marks.map((mark) => (
          <circle
            class={`event ${mark.type}`}
            cx={percent(mark.atUs, endUs)}
            cy={6}
            r={4}
            onClick={() => goTo({ n: mark.n })}
          >
            <title>{mark.text}</title>
          </circle>
        ))}
      </svg>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={place}
        min={0}
        max={endUs}
        value={player.view.position.atUs ?? atUs}
        onInput={({ currentTarget }) => goTo({ atUs: currentTarget.valueAsNumber })}
      />
      <div class="row">
        <button aria-label="First step" onClick={() => goTo({ n: 0 })}>
          «
        </button>
        <button aria-label="Step back" onClick={() => step(-1)}>
          ‹
        </button>
        <button class="primary" onClick={togglePlay}>
          {moves ? 'Pause' : 'Play'}
        </button>
        <button aria-label="Step forward" onClick={() => step(1)}>
          ›
        </button>
        <button aria-label="Last step" onClick={goToEnd}>
          »
        </button>
        {run && (
          <Choice
            label="Speed"
            value={player.speed}
            options={SPEEDS}
            onChoice={(speed) => update({ speed: Number(speed) })}
          />
        )}
        <span class="place">{place}</span>
        <span class="faint progress">{progress}</span>
        <span class="faint hint">Space: play · ← →: step{marks.length > 0 && ' · [ ]: the dots above'}</span>
      </div>
      <p class="unseen" role="status">
        {moves || run?.step === undefined ? '' : `${place}, ${memberOf(run.step.node)}: ${run.step.input}`}
      </p>
    </footer>
  );
}
