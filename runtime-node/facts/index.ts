/** `wavetank/facts`: a program tells the simulator what it did. Outside the simulator, nothing is kept or sent. */

export { note, reach, record } from '../tester/facts.js';
