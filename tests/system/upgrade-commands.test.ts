// Members of different releases apply one log, so their stores must execute each command alike.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as current from '@quorate/kv';
import { firstRaisedVersion, versionOfCommand } from '@quorate/kv';
import { commandBody, type HistoryCommand, sessionCommand } from '@quorate/kv/testing/arbitraries';
import { quotaCommand, quotaPrelude } from '@quorate/kv/testing/quota-arbitraries';
import fc from 'fast-check';
import { earlierReleases, missingRelease, Release } from './harness/releases.ts';

const numRuns = 600 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const commandOfVersion = {
  1: commandBody.map((body) => ({ body, session: undefined })),
  2: sessionCommand,
  3: sessionCommand,
  4: sessionCommand,
  5: sessionCommand,
  6: sessionCommand,
  7: quotaCommand,
  8: quotaCommand,
};

for (const { commit, version } of earlierReleases) {
  test(`the store of ${commit} executes its commands alike`, { skip: missingRelease(commit) }, async () => {
    const old = await (await Release.of(commit)).import<typeof current>('kv');
    const known = commandOfVersion[version].filter(
      (command) => versionOfCommand(command.body, command) <= version,
    );
    const raise = {
      body: { $case: 'raiseVersion', raiseVersion: { version, isNilext: false } },
      session: undefined,
    } as const;
    const atBootstrap = version >= firstRaisedVersion ? [raise] : [];
    const prelude = version >= 7 ? quotaPrelude : [];
    const history = fc
      .array(known, { maxLength: 60, size: 'max' })
      .map((drawn) => [...atBootstrap, ...prelude, ...drawn]);
    fc.assert(
      fc.property(history, (commands) => assert.deepEqual(run(current, commands), run(old, commands))),
      { numRuns, endOnFailure: true },
    );
  });
}

/** Applies commands, valid or not, and returns their outcomes and what the store has afterwards. */
function run({ Store, MemoryEngine }: typeof current, commands: readonly HistoryCommand[]): unknown {
  const engine = new MemoryEngine();
  const store = Store.open(engine);
  const outcomes = commands.map((command, position) => {
    const index = position + 1;
    const data = current.encodeCommand({ requestId: { member: 1n, sequence: index }, ...command });
    const outcome = store.apply([{ index, term: 1, data }])[0]?.outcome;
    return [
      outcome?.ok === true ? outcome.response : outcome?.error.code,
      store.revision,
      store.nextPosition,
    ];
  });
  assert(store.removeCompacted(10_000));
  // The start of a digest commits everything to the engine.
  store.openDigest({ firstPosition: 1, lastPosition: Infinity, throughRevision: Infinity });
  const view = engine.openView();
  const facts = view.facts().toSorted((a, b) => (a.name < b.name ? -1 : 1));
  view.close();
  return plain({ outcomes, records: engine.readFrom(1, 10_000), facts });
}

/** Without classes and absent fields, in which releases may differ. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (Array.isArray(value)) return value.map(plain);
  if (value instanceof Error && 'code' in value) return value.code;
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, plain(field)]));
}
