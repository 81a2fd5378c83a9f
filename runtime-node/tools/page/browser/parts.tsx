/** Small parts that several panels use. */

import type { ComponentChildren, VNode } from 'preact';
import { goTo } from './player.js';
import { words } from './words.js';

interface Titled {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly kind?: string;
}

export function Panel({ title, children, kind = '' }: Titled): VNode {
  return (
    <section class={`panel ${kind}`} aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

/** Content that may not fit. The keyboard can scroll it. */
export function Scrolls({ title, children, kind = '' }: Titled): VNode {
  return (
    <div class={`scrolls ${kind}`} role="group" aria-label={title} tabIndex={0}>
      {children}
    </div>
  );
}

/** A message above the page, which the user can close. */
export function Message({
  kind,
  role,
  text,
  onClose,
}: {
  readonly kind: string;
  readonly role: 'alert' | 'status';
  readonly text: string;
  readonly onClose: () => void;
}): VNode {
  return (
    <div class={`banner ${kind}`}>
      <span role={role}>{text}</span>
      <button onClick={onClose}>Close</button>
    </div>
  );
}

export function Lines({
  title,
  lines,
}: {
  readonly title: string;
  readonly lines: readonly string[];
}): VNode {
  return (
    <>
      <h3>{title}</h3>
      <Scrolls title={title}>
        <pre>{lines.join('\n') || 'None.'}</pre>
      </Scrolls>
    </>
  );
}

export function Table({
  title,
  head,
  rows,
}: {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
}): VNode {
  if (rows.length === 0) return <p class="faint">None.</p>;
  return (
    <Scrolls title={title}>
      <table>
        <thead>
          <tr>
            {head.map((name) => (
              <th scope="col">{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells) => (
            <tr>
              {cells.map((cell) => (
                <td>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Scrolls>
  );
}

export function Choice({
  label,
  value,
  options,
  onChoice,
}: {
  readonly label: string;
  readonly value: string | number;
  readonly options: readonly (string | number)[];
  readonly onChoice: (value: string) => void;
}): VNode {
  return (
    <label>
      {label}{' '}
      <select
        aria-label={label}
        value={String(value)}
        onChange={({ currentTarget }) => onChoice(currentTarget.value)}
      >
        {options.map((option) => (
          <option>{option}</option>
        ))}
      </select>
    </label>
  );
}

export function EventLink({ n }: { readonly n: number }): VNode {
  return (
    <button class="link" aria-label={`Go to ${words().line} ${n}`} onClick={() => goTo({ n })}>
      {n}
    </button>
  );
}

export function percent(part: number, whole: number): string {
  return `${(100 * part) / Math.max(1, whole)}%`;
}
