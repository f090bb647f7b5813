import type { Level } from '@quorate/text/findings';

export type Finding = {
  readonly check: string;
  /** The name of the member; null if the finding concerns the whole cluster. */
  readonly member: string | null;
  /** `failure`: something does not work, or will soon fail. `warning`: it works, but should be changed. */
  readonly severity: Level;
  readonly text: string;
  /** What to do about it; null if the severity is `ok`. */
  readonly advice: string | null;
};

/** Makes the findings of one check, about a member or else about the whole cluster. */
export class Check {
  readonly #subject: Pick<Finding, 'check' | 'member'>;

  constructor(check: string, member: string | null = null) {
    this.#subject = { check, member };
  }

  ok(text: string): Finding {
    return this.found('ok', text, '');
  }

  /** The advice counts only if the severity is not `ok`. */
  found(severity: Level, text: string, advice: string): Finding {
    return { ...this.#subject, severity, text, advice: severity === 'ok' ? null : advice };
  }
}

/** Groups the members that have told a value by that value. `text` is such as `n1, n2: A; n3: B`. */
export function partiesBy<Member extends { readonly name: string }>(
  members: readonly Member[],
  valueOf: (member: Member) => string | null,
): { readonly size: number; readonly first: string | null; readonly text: string } {
  const groups = [...Map.groupBy(members, valueOf)].filter(([value]) => value !== null);
  const parties = groups.map(([value, group]) => `${group.map(({ name }) => name).join(', ')}: ${value}`);
  return { size: groups.length, first: groups[0]?.[0] ?? null, text: parties.join('; ') };
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
