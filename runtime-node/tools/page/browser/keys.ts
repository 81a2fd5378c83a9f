/** Keyboard shortcuts. Fields and buttons keep the keys that they need themselves. */

import { goTo, goToEnd, player, step, togglePlay } from './player.js';

export function onKey(event: KeyboardEvent): void {
  const target = event.target as Element;
  if (event.key === 'Escape') return closeMenus();
  if (
    event.altKey ||
    event.ctrlKey ||
    event.metaKey ||
    target.matches('input:not([type=range]), select, .scrolls')
  )
    return;
  if (event.key === ' ' && target.matches('button, summary, [role=button]')) return;
  const stride = event.shiftKey ? 25 : 1;
  const action = new Map<string, () => void>([
    [' ', togglePlay],
    ['ArrowRight', () => step(stride)],
    ['ArrowLeft', () => step(-stride)],
    ['Home', () => goTo({ n: 0 })],
    ['End', goToEnd],
    [']', () => goToMark(true)],
    ['[', () => goToMark(false)],
  ]).get(event.key);
  if (action === undefined) return;
  event.preventDefault();
  action();
}

/**
 * A control that was clicked gives up the focus, because it would keep Space or the arrow keys for itself. A control that the
 * keyboard has reached keeps them.
 */
export function onClick({ detail, target }: MouseEvent): void {
  const focused = document.activeElement as HTMLElement | null;
  if (detail > 0 && focused?.matches('button, summary, [role=button], .scrolls') === true) focused.blur();
  if ((target as Element).closest('header details') === null) closeMenus();
}

function closeMenus(): void {
  for (const menu of document.querySelectorAll<HTMLDetailsElement>('header details[open]')) {
    if (menu.contains(document.activeElement)) menu.querySelector('summary')?.focus();
    menu.open = false;
  }
}

function goToMark(isForward: boolean): void {
  const { marks = [], n = 0 } = player.frame ?? {};
  const ahead = marks.map((mark) => mark.n).filter((event) => (isForward ? event > n : event < n));
  if (ahead.length > 0) goTo({ n: ahead.reduce((a, b) => (isForward ? Math.min(a, b) : Math.max(a, b))) });
}
