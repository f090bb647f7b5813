import type { ClusterFacts } from './facts.ts';
import { Check, type Finding, partiesBy } from './finding.ts';

const check = new Check('settings');
const advice =
  'Give all members the same options, and the same content in the files that these name. Each member enforces only its own.';

/** Names each option in which members differ. A member whose release does not report an option is left out for it. */
export function checkSettings({ members }: ClusterFacts): readonly Finding[] {
  const told = members.flatMap(({ name, settings = [] }) => settings.map((option) => ({ name, option })));
  const names = new Set(told.map(({ name }) => name));
  if (names.size < 2) return [];
  const differences = [...Map.groupBy(told, ({ option }) => option.name)].flatMap(([flag, values]) => {
    const { size, text } = partiesBy(values, ({ option }) => option.effect || null);
    return size > 1 ? check.found('warning', `--${flag} differs (${text})`, advice) : [];
  });
  return differences.length > 0 ? differences : [check.ok(`the same on ${[...names].join(', ')}`)];
}
