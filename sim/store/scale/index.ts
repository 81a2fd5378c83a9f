/** A model of a large cluster that runs the real placement code (README.md). */

export { describeScale } from './report.js';
export { runScale, type EventReport, type ScaleReport } from './scale.js';
export { DEFAULT_SCALE_SETTINGS, scaleSettingsProblem, type ScaleSettings } from './settings.js';
