/** All of the viewer that needs the store's code. The viewer asks for it only when it opens such a thing. */

import { openRecording } from '../store/recording.js';
import { keyValueSystem } from '../store/system.js';
import { keyValueSubject } from '../store/trace/key-value-subject.js';
import type { AnySystem } from '../system/system.js';
import { exploredRun } from './explored-run.js';
import { openExported } from './export/open-exported.js';
import { openLesson } from './lessons/open-lesson.js';
import type { StoreViews } from './open-session.js';

export const STORE_VIEWS: StoreViews = {
  system: { ...keyValueSystem(), subject: keyValueSubject } as unknown as AnySystem,
  openRecording,
  exploredRun,
  openExported,
  openLesson,
};
