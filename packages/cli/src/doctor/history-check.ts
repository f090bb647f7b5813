import { Check, type Finding } from '@quorate/admin/findings';
import type { MemberDiagnosis } from '@quorate/client';
import { counted, formatBytes } from '../format/units.ts';
import type { ExaminedMember } from './examination.ts';

type History = NonNullable<MemberDiagnosis['history']>;

/** What a version takes in the index, roughly (packages/kv/DESIGN.md, "Costs and limits"). */
const memoryBytesPerChange = 64;

/** Says how much history the cluster keeps, and what that costs if nobody has chosen it. */
export function checkHistory(members: readonly ExaminedMember[]): readonly Finding[] {
  const check = new Check('history');
  const known = members.flatMap(({ name, diagnosis }) =>
    diagnosis?.history === undefined ? [] : [{ name, history: diagnosis.history }],
  );
  const history = known[0]?.history;
  if (history === undefined) return [];
  if (known.some((each) => describeRule(each.history) !== describeRule(history))) {
    const text = known.map((each) => `${each.name} keeps ${describeRule(each.history)}`).join('; ');
    const advice =
      'The rule of the leader applies to all. Give all members the same --auto-compaction-retention and --quota-compaction.';
    return [check.found('warning', text, advice)];
  }
  const text = `keeps ${describeRule(history)}; has ${counted(history.changes, 'change')}`;
  if (history.rule !== 'unset') return [check.ok(`${text}${describeReach(history)}`)];
  const cost = `${text} in about ${formatBytes(history.changes * memoryBytesPerChange)} of memory${describeReach(history)}. Memory, disk and start time grow with every write`;
  const advice =
    'An upgraded or restored store has no default retention. Set --auto-compaction-retention on all members: 24h keeps a day, 0 keeps this rule.';
  if (history.changes > history.count) return [check.found('warning', cost, advice)];
  return [check.ok(`${cost}, unless you set --auto-compaction-retention`)];
}

function describeRule({ rule, retentionMs, count }: History): string {
  if (rule === 'revision') return `the last ${counted(count, 'revision')}`;
  if (rule === 'periodic') return `the last ${formatDuration(retentionMs)}`;
  if (rule !== 'default') return 'all that the quota allows';
  return `the last ${formatDuration(retentionMs)}, and at least ${counted(count, 'replaced version')}`;
}

/** The quota and `quorate compact` may have left less than the rule promises. */
function describeReach({ reachMs }: History): string {
  if (reachMs === undefined) return '';
  const unitMs = [3_600_000, 60_000].find((each) => reachMs >= 2 * each) ?? 1_000;
  const roundedMs = Math.floor(reachMs / unitMs) * unitMs;
  return `, and now reaches back ${roundedMs === 0 ? 'less than a second' : `about ${formatDuration(roundedMs)}`}`;
}

function formatDuration(ms: number): string {
  if (ms % 3_600_000 === 0) return counted(ms / 3_600_000, 'hour');
  return ms % 60_000 === 0 ? counted(ms / 60_000, 'minute') : counted(ms / 1_000, 'second');
}
