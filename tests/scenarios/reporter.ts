import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

/** A line in the output of a test's process. `step` in tests/system/harness/steps.ts writes the first kind. */
export type Report =
  | { readonly kind: 'step'; readonly text: string }
  | { readonly kind: 'passed' | 'skipped'; readonly name: string }
  | { readonly kind: 'failed'; readonly text: string };

/** A reporter for Node.js's test runner, which writes each result as a line of JSON. */
// oxlint-disable-next-line import/no-default-export -- Node.js loads a reporter by its default export
export default async function* reportResults(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const line = (report: Report): string => `${JSON.stringify(report)}\n`;
  for await (const { type, data } of events) {
    if (type === 'test:pass') {
      const isSkipped = data.skip !== undefined || data.todo !== undefined;
      yield line({ kind: isSkipped ? 'skipped' : 'passed', name: data.name });
    } else if (type === 'test:fail') {
      const { error } = data.details;
      // A suite fails with its test, which has the reason.
      if ('failureType' in error && error.failureType === 'subtestsFailed') continue;
      yield line({ kind: 'failed', text: inspect(error.cause ?? error) });
    }
  }
}
