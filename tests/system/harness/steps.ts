/** The variable with which `npm run scenarios` asks a test for its steps. */
export const stepsVariable = 'QUORATE_TEST_STEPS';

export const reportsSteps: boolean = process.env[stepsVariable] !== undefined;

/**
 * Tells the reader of `npm run scenarios` what has just happened, and does nothing in a suite. Call it after the action
 * or the assertion that it describes, so that it states only what the test has observed.
 */
export function step(text: string): void {
  if (reportsSteps) console.log(JSON.stringify({ kind: 'step', text }));
}
