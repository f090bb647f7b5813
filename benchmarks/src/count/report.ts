import { table } from '../table.ts';
import { type Counts, roles, type Steps, toTenths } from './counts.ts';

const grownListedMax = 8;
const shrunkListedMax = 3;

/** Such as `200 -> 210 steps (+5.0 %)`. */
export function formatChange(before: number, now: number): string {
  return `${before} -> ${now} steps${before === 0 ? '' : ` (${percent(before, now)})`}`;
}

/** The functions that have grown most. Those that have shrunk most follow, because a renamed function is among both. */
export function formatCauses(before: Steps, now: Steps): string[] {
  const changes = Object.keys({ ...before.functions, ...now.functions }).map((name) => {
    const [from, to] = [before.functions[name] ?? 0, now.functions[name] ?? 0];
    return { name, from, to, steps: toTenths(to - from) };
  });
  changes.sort((one, other) => other.steps - one.steps || (one.name < other.name ? -1 : 1));
  const grown = changes.filter(({ steps }) => steps > 0).slice(0, grownListedMax);
  const shrunk = changes.filter(({ steps }) => steps < 0).slice(-shrunkListedMax);
  const listed = [...grown, ...shrunk];
  const rest = toTenths(listed.reduce((left, { steps }) => left - steps, now.total - before.total));
  const line = (steps: number, text: string): string => `${signed(steps).padStart(10)}  ${text}`;
  return [
    ...listed.map(({ name, from, to, steps }) => line(steps, `${name} (${from} -> ${to})`)),
    ...(rest === 0 ? [] : [line(rest, 'all other functions')]),
  ];
}

/** A line for each row and role. */
export function formatTable(baseline: Counts, counts: Counts, baselineName: string): string {
  const lines = Object.entries(counts).flatMap(([row, steps]) =>
    roles.map((role) => {
      const [before, now] = [baseline[row]?.[role].total, steps[role].total];
      const change = before === undefined || before === 0 ? '' : percent(before, now);
      return [row, role, before?.toFixed(1) ?? '', now.toFixed(1), change];
    }),
  );
  return table(['row', 'steps of', baselineName, 'now', 'change'], lines);
}

function percent(before: number, now: number): string {
  return `${signed((100 * (now - before)) / before)} %`;
}

function signed(number: number): string {
  return `${number < 0 ? '' : '+'}${number.toFixed(1)}`;
}
