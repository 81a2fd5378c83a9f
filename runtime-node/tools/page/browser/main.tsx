/** Starts the page. */

import { render } from 'preact';
import { App } from './app.js';
import { SERVED_BY } from './connection.js';
import { areServedFilesNew } from './files.js';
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
// The address of an earlier trace points to a moment that means nothing in a new one.
if (SERVED_BY !== 'view' && SERVED_BY !== 'system') void openAddress(location.href);
else void areServedFilesNew().then((areNew) => openAddress(areNew ? location.origin : location.href));
