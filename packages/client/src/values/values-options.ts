import { OptionNames } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';

export type ValuesOptions = {
  /** Not needed: a write always stores the schema's output. */
  readonly store?: 'output' | undefined;
};

const repair =
  "A write always stores the schema's output. To store values as you give them, use the view without a schema, and parse what you read.";

export const insteadOfAsInput = { asInput: `Leave it out. ${repair}` };

const names = new OptionNames<ValuesOptions>(
  { store: ['output'] },
  { instead: insteadOfAsInput, callback: 'Use what it returns.' },
);

/** Checks the options of `client.values`. `surplus` is the argument after them. Throws `invalid-argument`. */
export function checkValuesOptions(options: ValuesOptions | undefined, surplus: unknown): void {
  if ((options?.store as unknown) === 'input')
    throw new QuorateError('invalid-argument', `values: store cannot be 'input'. Leave it out. ${repair}`);
  names.check('values', options, surplus);
}
