/** The header: the menu of things to open, and the theme. */

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { LESSON_TITLES } from '../../../../sim/page/lessons/titles.js';
import { SERVED_BY } from './connection.js';
import { openChosen } from './links.js';
import { showNewest } from './live.js';
import { switchTheme } from './theme.js';

/** The build puts the bugs of the gallery here. */
declare const GALLERY_MENU: readonly { readonly id: string; readonly about: string }[];

export function Header(): VNode {
  const input = useRef<HTMLInputElement>(null);
  const menu = useRef<HTMLDetailsElement>(null);
  const gallery = useRef<HTMLDetailsElement>(null);
  return (
    <header class="row">
      <strong>Wavetank</strong>
      <nav class="row">
        {SERVED_BY === 'live' && (
          <a href="#live" onClick={showNewest}>
            Live
          </a>
        )}
        {SERVED_BY === 'export' && <a href="#run">The run</a>}
        <a href="#simulate">Simulate</a>
        <details ref={menu} name="menu">
          <summary>Lessons</summary>
          <ol class="panel menu" onClick={() => menu.current?.removeAttribute('open')}>
            {Object.entries(LESSON_TITLES).map(([id, title]) => (
              <li>
                <a href={`#lesson=${id}`}>{title}</a>
              </li>
            ))}
          </ol>
        </details>
        <details ref={gallery} name="menu">
          <summary>Gallery</summary>
          <ul class="panel menu" onClick={() => gallery.current?.removeAttribute('open')}>
            {GALLERY_MENU.map(({ id, about }) => (
              <li>
                <a href={`#bug=${id}`}>{id}</a> <span class="faint">{about}</span>
              </li>
            ))}
          </ul>
        </details>
        <button onClick={() => input.current?.click()}>Open file</button>
        <input
          ref={input}
          type="file"
          multiple
          hidden
          onChange={({ currentTarget }) => {
            void openChosen([...(currentTarget.files ?? [])]);
            currentTarget.value = '';
          }}
        />
        <button onClick={switchTheme}>Theme</button>
      </nav>
    </header>
  );
}
