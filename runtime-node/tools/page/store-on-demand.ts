/** Loads the store's part of the viewer only if a file needs it. */

import type { StoreViews } from '../../../sim/page/open-session.js';
import { inOwnTask } from '../../adapter/support/own-task.js';

let loaded: StoreViews | undefined;

/** Runs `open`. If that asks for the store, it is loaded, and `open` runs again. So `open` must change nothing before it asks. */
export async function withStoreOnDemand<Result>(open: (store: () => StoreViews) => Result): Promise<Result> {
  let isMissed = false;
  const store = (): StoreViews => {
    if (loaded !== undefined) return loaded;
    isMissed = true;
    throw new Error('the store is not loaded yet');
  };
  try {
    const result = await inOwnTask(() => open(store));
    if (!isMissed) return result;
  } catch (error) {
    if (!isMissed) throw error;
  }
  loaded = (await import('../../../sim/page/store-views.js')).STORE_VIEWS;
  return inOwnTask(() => open(store));
}
