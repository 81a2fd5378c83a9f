/** Starts the page. */

import { render } from 'preact';
import { App } from './app.js';
import { onClick, onKey } from './keys.js';
import { openAddress, openChosen, updateAddressSoon } from './links.js';
import { onChange, player } from './player.js';
import { restoreTheme } from './theme.js';

const root = document.getElementById('app') as HTMLElement;
onChange(() => render(<App {...player} />, root));
onChange(updateAddressSoon);

restoreTheme();
addEventListener('keydown', onKey);
addEventListener('click', onClick);
addEventListener('hashchange', ({ newURL }) => void openAddress(newURL));
addEventListener('dragover', (event) => event.preventDefault());
addEventListener('drop', (event) => {
  event.preventDefault();
  void openChosen([...(event.dataTransfer?.files ?? [])]);
});
void openAddress(location.href);
