import type { OperationResult, TransactionResult } from '@quorate/client';
import type { Command } from 'commander';
import { readText } from '../byte-source.ts';
import { usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { entryToJson } from '../format/entry-json.ts';
import { printable } from '@quorate/text/printable';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { styled } from '../output.ts';
import { askForTransaction } from '../txn/interactive.ts';
import { parseTransactionJson } from '../txn/json-form.ts';
import { parseTransactionText } from '../txn/text-form.ts';
import type { TransactionPlan } from '../txn/transaction-plan.ts';

type TxnOptions = RequestOptions & { readonly file?: string };

const description = `Runs several operations as one transaction. If all conditions are true, the
operations of "then" run, otherwise those of "else".

The transaction is read from a file or from standard input. At a terminal, the
command asks for it. Write one section, condition or operation per line:

  if
    value color = blue        # also version, create, mod, lease; = != < >
    missing lock              # or: exists lock
  then
    put color "dark red"
    incr changes              # or: incr KEY BY
    get --prefix color        # or: get KEY, get KEY END, get --from-key KEY
  else
    del lock                  # takes the same arguments as get

Values are compared as bytes, not as numbers, so 9 is greater than 20.

Quote words with ' or ". Outside of single quotes, \\n, \\t and \\xNN stand for
bytes. Input that starts with { is JSON, with { "base64": "..." } for bytes:

  { "if":   [{ "key": "color", "compare": "value", "is": "=", "to": "blue" },
             { "missing": "lock" }],
    "then": [{ "put": { "key": "color", "value": "dark red" } },
             { "get": { "prefix": "color" } }],
    "else": [{ "delete": { "key": "lock" } }] }`;

/** `quorate txn` */
export function addTxn(program: Command, cli: Invocation): void {
  const command = program
    .command('txn')
    .summary('run a transaction')
    .description(description)
    .option('-f, --file <path>', 'read the transaction from a file; - means standard input')
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: TxnOptions) => {
    const plan = await readPlan(options, cli.context);
    const result = await cli.request(options, (client, call) =>
      client
        .transaction()
        .if(...plan.conditions)
        .then(...plan.success)
        .else(...plan.failure)
        .commit(call),
    );
    await cli.print(options, toJson(result), toText(result, plan, cli.context));
  });
}

async function readPlan({ file }: TxnOptions, context: Context): Promise<TransactionPlan> {
  if (file === undefined && context.stdin.isTTY === true) return askForTransaction(context);
  const text = await readText(file ?? '-', context, 'Write other bytes as \\xNN.');
  const plan = text.trimStart().startsWith('{') ? parseTransactionJson(text) : parseTransactionText(text);
  if (plan.conditions.length + plan.success.length + plan.failure.length > 0) return plan;
  throw usageError('the transaction is empty');
}

function toText(result: TransactionResult, plan: TransactionPlan, { stdout }: Context): string {
  const verdict = result.succeeded
    ? styled(stdout, 'green', 'all conditions are true: then')
    : styled(stdout, 'yellow', 'a condition is false: else');
  const lines = result.results.map((each) => `${describe(each)}\n`).join('');
  return plan.conditions.length > 0 ? `${verdict}\n${lines}` : lines;
}

function describe(result: OperationResult): string {
  switch (result.kind) {
    case 'put':
      return 'put';
    case 'increment':
      return `incr: ${result.value}`;
    case 'delete':
      return `del: ${counted(result.deleted, 'key')} deleted`;
    case 'range': {
      const lines = result.items.map((entry) => `\n  ${printable(entry.key)}\t${printable(entry.value)}`);
      return `get: ${counted(result.count, 'key')}${lines.join('')}`;
    }
    case 'transaction': {
      const inner = result.results.map(describe).join('\n').replaceAll('\n', '\n  ');
      return `txn: ${result.succeeded ? 'then' : 'else'}${inner === '' ? '' : `\n  ${inner}`}`;
    }
  }
}

function toJson(result: TransactionResult): Record<string, unknown> {
  return {
    revision: result.revision,
    succeeded: result.succeeded,
    results: result.results.map(resultToJson),
  };
}

function resultToJson(result: OperationResult): Record<string, unknown> {
  switch (result.kind) {
    case 'put':
      return { put: {} };
    case 'increment':
      return { incr: { value: result.value } };
    case 'delete':
      return { delete: { deleted: result.deleted } };
    case 'range':
      return { get: { count: result.count, kvs: result.items.map(entryToJson) } };
    case 'transaction':
      return { txn: { succeeded: result.succeeded, results: result.results.map(resultToJson) } };
  }
}
