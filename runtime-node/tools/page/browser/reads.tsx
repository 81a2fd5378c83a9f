/** The reads of a replicated service. The panel asks only after a click, because a refusal is audited and may ask for a password. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { timeOfDay } from '../../../../sim/live/time-of-day.js';
import { useAsking } from './asking.js';
import { isJson, request } from './entity-requests.js';
import { Choice, Lines, Panel } from './parts.js';

interface Shown {
  readonly title: string;
  readonly text: string;
}

const MAX_CHARS = 100_000;

export function ReadPanel({ reads }: { readonly reads: readonly string[] }): VNode {
  const [name, setName] = useState(reads[0] ?? '');
  const [input, setInput] = useState('');
  const [shown, setShown] = useState<Shown>();
  const { isBusy, run, outcome } = useAsking();

  async function read(): Promise<void> {
    setShown(undefined);
    const hasInput = input.trim() !== '';
    if (hasInput && !isJson(input))
      throw new Error('The input must be JSON, such as 7, "text" or {"id": 7}.');
    const { value } = await request<{ readonly value?: unknown }>('/v1/ask', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: `{"read":${JSON.stringify(name)}${hasInput ? `,"input":${input}` : ''}}`,
    });
    const text = JSON.stringify(value, null, 2) ?? 'undefined';
    const more = text.length - MAX_CHARS;
    setShown({
      title: `${name} at ${timeOfDay(Date.now())} UTC`,
      text: more > 0 ? `${text.slice(0, MAX_CHARS)}\n… and ${more} more characters` : text,
    });
  }

  if (reads.length === 0)
    return (
      <Panel title="Reads">
        <p>
          This service has no reads, so this page cannot show its state. Add one to its definition, such as{' '}
          <code>{'reads: { all: (state) => state }'}</code>.
        </p>
      </Panel>
    );
  return (
    <Panel title="Reads" kind="entities">
      <form
        class="row"
        aria-busy={isBusy}
        onSubmit={(event) => {
          event.preventDefault();
          run(read);
        }}
      >
        <Choice label="Name" value={name} options={reads} onChoice={setName} />
        <label>
          Input, as JSON{' '}
          <input value={input} onInput={({ currentTarget }) => setInput(currentTarget.value)} />
        </label>
        <button>Read</button>
      </form>
      {outcome}
      {shown && <Lines title={shown.title} lines={[shown.text]} />}
    </Panel>
  );
}
