import type { Comparison, Operation } from '@quorate/client';
import { CliError, usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { printable } from '@quorate/text/printable';
import { LineReader } from '../text/line-reader.ts';
import { refuseLostBytes } from '../text/lost-bytes.ts';
import { splitWords, type Word } from '../text/words.ts';
import { parseCondition, parseOperation } from './text-form.ts';
import type { TransactionPlan } from './transaction-plan.ts';

const questions = {
  conditions:
    'if (conditions, such as: value color = blue, version lock = 0, exists a, missing b; end with an empty line)',
  success:
    'then (operations if all conditions are true: put KEY VALUE, get KEY, del --prefix KEY; end with an empty line)',
  failure: 'else (operations if a condition is false; end with an empty line)',
};

/**
 * Asks the user at a terminal for a transaction, section by section. After a mistake it prints the error and asks for
 * the line again. Throws a usage error if the input ends early (Ctrl-D).
 */
export async function askForTransaction(context: Context): Promise<TransactionPlan> {
  if (context.ask !== undefined) return askWith(context.ask, context);
  const reader = new LineReader({ input: context.stdin, output: context.stderr });
  try {
    return await askWith((prompt) => reader.ask(prompt), context);
  } finally {
    reader.close();
  }
}

type Ask = (prompt: string) => Promise<string | null>;

async function askWith(ask: Ask, context: Context): Promise<TransactionPlan> {
  return {
    conditions: await askForLines<Comparison>(ask, questions.conditions, parseCondition, context),
    success: await askForLines<Operation>(ask, questions.success, parseOperation, context),
    failure: await askForLines<Operation>(ask, questions.failure, parseOperation, context),
  };
}

async function askForLines<Item>(
  ask: Ask,
  question: string,
  parse: (words: readonly Word[]) => Item,
  { stderr }: Context,
): Promise<Item[]> {
  stderr.write(`${question}:\n`);
  const items: Item[] = [];
  for (;;) {
    const line = await ask('  ');
    if (line === null) throw usageError('the transaction is incomplete, so nothing was changed');
    if (line.trim() === '') return items;
    try {
      refuseLostBytes(line, 'Write them as \\xNN.');
      items.push(parse(splitWords(line)));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      stderr.write(`  ${printable(Buffer.from(error.message))}. ${error.hint ?? ''}\n`);
    }
  }
}
