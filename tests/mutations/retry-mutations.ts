import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const client = 'packages/client/src';
const anyMode = simulateOnly('keys', 60);
const nilext = simulateOnly('keys', 100, '--mode', 'nilext');
const recordTests = tests(`${client}/batching/record-batch.test.ts`);

/** Faults in the retries, the sessions and the batches of the client library. */
export const retryMutations: readonly Mutation[] = [
  {
    name: 'retry-with-new-sequence',
    fault:
      'the client gives a retry another sequence number, so that the cluster cannot recognize the duplicate',
    edits: [
      {
        file: `${client}/calls/retries.ts`,
        find: '    const pauseMs = policy.pauseAfter(route, loginRefusal ?? failure);\n',
        replace:
          '    const pauseMs = policy.pauseAfter(route, loginRefusal ?? failure);\n    call.writeId?.release();\n    call.writeId = call.writeId?.session.next(0.5) ?? null;\n',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'retry-without-session',
    fault: 'the client retries a write without a session although it may have taken effect',
    edits: [
      {
        file: `${client}/transport/call-failure.ts`,
        find: "kind === 'session-write' ? adviceFor(code, failure) : 'give-up'",
        replace: 'adviceFor(code, failure)',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'earlier-attempt-forgotten',
    fault:
      'the client reports the outcome of the last attempt, although an earlier one may have taken effect',
    edits: [
      {
        file: `${client}/calls/retries.ts`,
        find: "if (error.outcome === 'unknown') call.uncertain = error;",
        replace: 'call.uncertain = null;',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'stopped-member-hides-earlier-attempt',
    fault:
      'the client reports the refusal of a stopped member, although an earlier attempt may have taken effect',
    edits: [
      {
        file: `${client}/calls/retries.ts`,
        find: 'throw call.uncertain ?? error;',
        replace: 'throw error;',
      },
    ],
    detectors: [tests(`${client}/calls/retries.test.ts`)],
  },
  {
    name: 'open-write-acknowledged',
    fault: 'the client tells the cluster that it has the answers of writes that are still under way',
    edits: [
      {
        file: `${client}/sessions/client-session.ts`,
        find: '      this.#answeredEarly.add(sequence);\n',
        replace: '      this.firstIncomplete = Math.max(this.firstIncomplete, sequence + 1);\n',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'sequence-without-stamp',
    fault: 'the client retries writes as if they were in its session, but does not send their numbers',
    edits: [
      {
        file: `${client}/calls/prepared-call.ts`,
        find: 'this.session = session;',
        replace: 'this.session = null;',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'broken-stream-had-no-effect',
    fault: 'the client says that the writes on a stream that broke had no effect',
    edits: [
      {
        file: `${client}/transport/operation-stream.ts`,
        find: "isStated: false, statedOutcome: 'unknown' }",
        replace: "isStated: false, statedOutcome: 'none' }",
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'batch-revisions-reversed',
    fault: 'the puts of a batch get the revisions of each other',
    edits: [
      {
        file: `${client}/batching/put-batcher.ts`,
        find: 'response.revisions[index] ?? 0',
        replace: 'response.revisions.at(-1 - index) ?? 0',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'batched-put-renumbered',
    fault: 'a put that continues alone after its batch gets another sequence number',
    edits: [
      {
        file: `${client}/batching/put-batch.ts`,
        find: '    call.writeId = put.writeId;\n',
        replace: '    put.writeId.release();\n    call.writeId = put.writeId.session.next(0.5);\n',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'failed-batch-forgotten',
    fault: 'the puts of a batch without an answer continue as if they had never been sent',
    edits: [
      {
        file: `${client}/batching/put-batcher.ts`,
        find: 'if (mayBeCausedByOnePut(failure) && !hasOpenCopy) this.#beginEach(batch);',
        replace: 'if (!failure.neverSent) this.#beginEach(batch);',
      },
    ],
    detectors: [anyMode],
  },
  {
    name: 'fast-write-with-one-acknowledgement',
    fault: 'the client takes a one-round-trip write for complete when any voter has it',
    edits: [
      {
        file: `${client}/batching/record-batch.ts`,
        find: 'acknowledgements.add(member, term, leads)',
        replace: 'acknowledgements.add(member, term, leads) || true',
      },
    ],
    detectors: [recordTests, nilext],
  },
  {
    name: 'incomplete-fast-write-forgotten',
    fault: 'the client says that a write had no effect although some voters have it',
    edits: [
      {
        file: `${client}/batching/record-batch.ts`,
        find: 'if (mayHaveEffect) {',
        replace: 'if (mayHaveEffect && write.call.signal === null) {',
      },
    ],
    detectors: [nilext],
  },
];
