import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand, withTimestamp } from '@quorate/kv';
import type { TimeMark } from '@quorate/protocol';
import { catalogOf } from '../../format/catalog.ts';
import { type BackupObject, newChainName, objectName } from '../../format/object-name.ts';
import { encodeSegment } from '../../format/segment.ts';
import { createSealer } from '../../node/sealer.ts';
import { MemoryBucket } from '../../testing/memory-bucket.ts';
import { BackupReader } from '../backup-reader.ts';

const chain = { clusterId: 1n, chain: newChainName(0, 0) };
const start = { ...chain, kind: 'snapshot', index: 5, revision: 5, wallMs: 1000, link: 0 } as const;
const next = { ...start, chain: newChainName(9000, 0), index: 20, revision: 12, wallMs: 9000 };
const logged = { revision: 7, dateMs: 2000 };

/** The revision at 4 s, to a reader at 60 s. */
async function revisionIn(
  stored: ReturnType<typeof encodeSegment> | ReturnType<typeof encodeSegment>[],
  others: BackupObject[],
  first: BackupObject = start,
): Promise<number> {
  const [bucket, sealer] = [new MemoryBucket(), createSealer(null)];
  const segments = [stored].flat();
  for (const { object, bytes } of segments)
    await bucket.create(objectName(object), sealer.seal(objectName(object), bytes));
  const names = [first, ...segments.map(({ object }) => object), ...others].map(objectName).toSorted();
  const catalog = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  const reader = new BackupReader(
    { bucket, sealer, openScratch: () => assert.fail(), nowMs: 60_000 },
    catalog,
  );
  return (await reader.locate({ kind: 'time', wallMs: 4000 })).point.revision;
}

/** A restarted member has uploaded the entries up to `revision` at 5 s. */
function locate(revision: number, marks: TimeMark[], ...later: BackupObject[]): Promise<number> {
  const data = encodeCommand({ requestId: undefined, body: { $case: 'markTimes', markTimes: { marks } } });
  const segment = encodeSegment(chain, 0, {
    entries: [{ index: 6, term: 2, data }],
    marks: [{ index: 6, revision, wallMs: 5000, earliestMs: 0 }],
  });
  return revisionIn(segment, later);
}

test('a time is refused if the writes in a gap after a late upload may be before it', async () => {
  const sides = (lower: number) =>
    new RegExp(`sides are revision ${lower}, .* revision 12, with --chain ${next.chain} --index 20`);
  await assert.rejects(locate(7, [logged], next), sides(7));
  await assert.rejects(locate(7, [], next), sides(5));
  await assert.rejects(locate(5, [], next), sides(5));
  const stranded = { ...next, ...chain, kind: 'segment', firstIndex: 15, previousLink: 0 } as const;
  await assert.rejects(locate(7, [logged], stranded), /lacks the entries 7 to 14/);
});

test('a late upload has the state of a time if no write is missing, or a later time is logged', async () => {
  assert.equal(await locate(7, [logged]), 7);
  assert.equal(await locate(7, [logged], { ...next, revision: 7 }), 7);
  assert.equal(await locate(7, [logged, { revision: 7, dateMs: 4500 }], next), 7);
});

test('logged times are uncertain even if downtime hides most of the error of their clock', async () => {
  const at = (revision: number, dateMs: number): TimeMark => ({ revision, dateMs });
  const refusal = /clocks .* disagree\. Choose a state/;
  // A clock that was ahead has logged a timestamp after the upload, or after the timestamp of a later revision.
  await assert.rejects(locate(9, [logged, at(8, 6250)]), refusal);
  await assert.rejects(locate(9, [logged, at(7, 6250)]), refusal);
  await assert.rejects(locate(9, [logged, at(7, 4900), at(9, 4100)]), refusal);
  // A clock that was behind has logged a timestamp before that of an earlier revision.
  await assert.rejects(locate(9, [logged, at(9, 1500)]), refusal);
  assert.equal(await locate(9, [logged, at(7, 5200), at(9, 5000)]), 7);
  assert.equal(await locate(9, [at(7, 500), at(7, 4500)]), 7);
});

test('a chain lasts until the next one begins, unless that timestamp is uncertain', async () => {
  const continued = (startMs: number, earliestMs: number, wallMs: number) => {
    const segment = encodeSegment(next, 0, {
      entries: [{ index: 21, term: 2, data: null }],
      marks: [{ index: 21, revision: 6, wallMs, earliestMs }],
    });
    return revisionIn(segment, [{ ...next, revision: 5, wallMs: startMs }]);
  };
  const refusal = /clocks .* disagree\. Choose a state/;
  assert.equal(await continued(9000, 9500, 9500), 5);
  await assert.rejects(continued(9000, 0, 3000), refusal);
  await assert.rejects(continued(9000, 3000, 9500), refusal);
  await assert.rejects(continued(90_000, 90_500, 90_500), refusal);
});

test('in the older format, a time is refused among what a restarted member may have found', async () => {
  const marks = [start.wallMs, 5000, 5010, 8000].map((wallMs, at) => ({
    index: 6 + at,
    revision: 6 + at,
    wallMs,
  }));
  const entries = marks.map(({ index }) => ({ index, term: 2, data: null }));
  await assert.rejects(
    revisionIn(encodeSegment(chain, 0, { entries, marks }), []),
    /clocks .* disagree\. Choose a state/,
  );
});

test('in the older format, what a restarted member has found may fill several segments', async () => {
  const entry = (index: number, term: number) => ({ index, term, data: null });
  const marks = (index: number) => [{ index, revision: index, wallMs: 5000 }];
  const first = encodeSegment(chain, 0, { entries: [entry(6, 1), entry(7, 2)], marks: marks(7) });
  const second = encodeSegment(chain, first.object.link, { entries: [entry(8, 2)], marks: marks(8) });
  await assert.rejects(revisionIn([first, second], []), /sides are revision 5, .* and revision 8, /);
});

/** A segment of one entry for each mark, from `index` on. Each has its revision, its earliest time and its time. */
function segmentOf(id: typeof chain, link: number, index: number, ...timestamps: [number, number, number][]) {
  const marks = timestamps.map(([revision, earliestMs, wallMs], at) => ({
    index: index + at,
    revision,
    earliestMs,
    wallMs,
  }));
  const entries = marks.map((mark) => ({ index: mark.index, term: 2, data: null }));
  return encodeSegment(id, link, { entries, marks });
}

test('a time is refused if writes with uncertain timestamps may be before it', async () => {
  const ahead = segmentOf(chain, 0, 6, [6, 0, 20_000]);
  const back = segmentOf(chain, ahead.object.link, 7, [7, 0, 3000], [8, 3500, 20_000], [9, 4500, 20_100]);
  await assert.rejects(revisionIn([ahead, back], []), /clocks .* disagree\. Choose a state/);
});

test('a refusal offers nothing before a later chain that began with an uncertain timestamp', async () => {
  const uncertain = segmentOf(chain, 0, 6, [6, 2000, 8000]);
  const later = segmentOf(next, 0, 21, [13, 3000, 9100], [14, 3900, 9900], [15, 4100, 10_100]);
  const sides = new RegExp(`sides are revision 5, .* revision 14, with --chain ${next.chain} --index 22`);
  await assert.rejects(revisionIn([uncertain, later], [next]), /clocks .* disagree\. Choose a state/);
  await assert.rejects(revisionIn([segmentOf(chain, 0, 6, [6, 0, 8000]), later], [next]), sides);
});

test('logged times do not end the search if the next chain began with an uncertain timestamp', async () => {
  const data = encodeCommand({
    requestId: undefined,
    body: { $case: 'markTimes', markTimes: { marks: [logged] } },
  });
  const late = encodeSegment(chain, 0, {
    entries: [{ index: 6, term: 2, data }],
    marks: [{ index: 6, revision: 7, wallMs: 5000, earliestMs: 0 }],
  });
  const continued = (earliestMs: number) =>
    revisionIn([late, segmentOf(next, 0, 21, [8, earliestMs, 9500])], [{ ...next, revision: 7 }]);
  assert.equal(await continued(9500), 7);
  await assert.rejects(continued(3000), /clocks .* disagree\. Choose a state/);
});

test('a time is refused if an earlier state is stamped later than it', async () => {
  const behind = segmentOf(next, 0, 21, [13, 2000, 2000]);
  await assert.rejects(revisionIn(behind, [next]), /clocks .* disagree\. Choose a state/);
  await assert.rejects(revisionIn(behind, [], next), /clocks .* disagree\. Choose a state/);
});

test('a time is refused if the timestamps go back later, and the writes around that may be before it', async () => {
  const corrected = (earliestMs: number, foundMs: number) => {
    const ahead = segmentOf(chain, 0, 6, [6, 4500, 4500], [7, earliestMs, 9000]);
    return revisionIn([ahead, segmentOf(chain, ahead.object.link, 8, [8, 0, foundMs], [9, 6000, 6000])], []);
  };
  assert.equal(await corrected(9000, 5000), 5);
  await assert.rejects(corrected(3500, 5000), /clocks .* disagree\. Choose a state/);
  await assert.rejects(corrected(9000, 4200), /clocks .* disagree\. Choose a state/);
});

test('a time is refused within one revision if a change of users may be on either side of it', async () => {
  const userChange = encodeCommand({
    requestId: undefined,
    body: { $case: 'authChange', authChange: { change: { $case: 'enable', enable: {} } } },
  });
  const between = (data: Uint8Array | null, earliestMs: number, wallMs: number) => {
    const first = segmentOf(chain, 0, 6, [6, 2000, 2000]);
    const middle = encodeSegment(chain, first.object.link, {
      entries: [{ index: 7, term: 2, data }],
      marks: [{ index: 7, revision: 6, earliestMs, wallMs }],
    });
    return revisionIn([first, middle, segmentOf(chain, middle.object.link, 8, [7, 6000, 6000])], []);
  };
  // A follower uploads these same bytes whether the leader made the change at 2.5 s or at 4.5 s.
  await assert.rejects(
    between(userChange, 0, 5000),
    /revision 6, .* --index 6, and revision 6, .* --index 7/,
  );
  assert.equal(await between(userChange, 5000, 5000), 6);
  assert.equal(await between(userChange, 0, 3000), 6);
  assert.equal(await between(null, 0, 5000), 6);
});

test('unrecorded times offer no revisions if the names after them are from a wrong clock', async () => {
  const marks = (...revisions: number[]) =>
    revisions.map((revision) => ({ revision, dateMs: revision < 8 ? 2000 : 4900 }));
  await assert.rejects(locate(9, marks(7, 8)), /sides are revision 7, .* and revision 8, /);
  await assert.rejects(
    locate(9, marks(7, 8), { ...next, wallMs: 86_400_000 }),
    /clocks .* disagree\. Choose a state/,
  );
});

test('the first timestamps count even if the snapshot before them has a later name', async () => {
  const command = encodeCommand({
    requestId: undefined,
    body: { $case: 'markTimes', markTimes: { marks: [] } },
  });
  const marks = [3990, 4050].map((wallMs, at) => ({
    index: 6 + at,
    revision: 6 + at,
    wallMs,
    earliestMs: wallMs,
  }));
  const entries = marks.map(({ index, wallMs }) => ({
    index,
    term: 2,
    data: withTimestamp(command, { wallMs, stepMs: 0, isFirst: index === 6 }),
  }));
  assert.equal(
    await revisionIn(encodeSegment(chain, 0, { entries, marks }), [], { ...start, wallMs: 4020 }),
    6,
  );
});

/** Segments of one write for each item. A number is a timestamp that calls itself the first. */
function withFirsts(...parts: (number | null)[][]): ReturnType<typeof encodeSegment>[] {
  const command = encodeCommand({
    requestId: undefined,
    body: { $case: 'markTimes', markTimes: { marks: [] } },
  });
  let [index, link, wallMs] = [5, 0, 1000];
  return parts.map((part) => {
    const marks = part.map((timeMs) => {
      index += 1;
      wallMs = timeMs ?? wallMs;
      return { index, revision: index, wallMs, earliestMs: 0 };
    });
    const entries = marks.map(({ index, wallMs }, at) => ({
      index,
      term: 2,
      data: part[at] === null ? command : withTimestamp(command, { wallMs, stepMs: 0, isFirst: true }),
    }));
    const segment = encodeSegment(chain, link, { entries, marks });
    link = segment.object.link;
    return segment;
  });
}

test('a new leader that calls its timestamp the first does not hide those of its predecessor', async () => {
  assert.equal(await revisionIn(withFirsts([2000, null, 5000]), []), 7);
  assert.equal(await revisionIn(withFirsts([2000], [null, 5000]), []), 7);
});

test('the writes before the very first timestamp have no known time', async () => {
  await assert.rejects(revisionIn(withFirsts([null, null, 5000]), []), { code: 'moment' });
  await assert.rejects(revisionIn(withFirsts([null], [null, 5000]), []), { code: 'moment' });
});
