/** The light or dark theme. The browser keeps the user's choice, unless it denies the page its storage. */

const KEY = 'wavetank-theme';
const { style } = document.documentElement;

export function restoreTheme(): void {
  withStorage((storage) => {
    const theme = storage.getItem(KEY);
    if (theme === 'light' || theme === 'dark') style.colorScheme = theme;
  });
}

export function switchTheme(): void {
  const isDark =
    style.colorScheme === ''
      ? matchMedia('(prefers-color-scheme: dark)').matches
      : style.colorScheme === 'dark';
  style.colorScheme = isDark ? 'light' : 'dark';
  withStorage((storage) => storage.setItem(KEY, style.colorScheme));
}

function withStorage(use: (storage: Storage) => void): void {
  try {
    use(localStorage);
  } catch {
    // The choice then lasts until the page is loaded again.
  }
}
