/** The warnings about code that may not do what its author expects. A run keeps the first of each kind. */

export const USED_AGAIN: string =
  'a finished step is used again, so it does nothing and gives `undefined`. To repeat its work, make a new step. ' +
  'If it is meant to run at most once, put it into a generator of your own';

export const NOT_UNDONE: string =
  'the cancellation has undone nothing, because the run had failed and its code got no `Cancelled`. ' +
  'Undo by hand what its `catch` and `finally` blocks have not undone for the error';

export function changedInput(step: string): string {
  return (
    `the input of "${step.slice(0, 100).toWellFormed()}" was changed after the step was made, and the step has the earlier value. ` +
    "For the later value, give the workflow `readInputs: 'whenBegun'`. If the earlier one is right, give it `readInputs: 'whenMade'`"
  );
}

export function cancelledChild(place: string): string {
  return (
    `the child of step ${place} was cancelled by the error of another branch, and stays cancelled: the step gives \`ok: false\`. ` +
    'A child in `flow.uncancellable` survives such an error'
  );
}
