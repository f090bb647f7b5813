import { advice, flag, nearestName, type Wording } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { findEtcdFlag, isSwitch } from './etcd-flags.ts';

/** The parsed arguments of a command: the text of each flag by its name, and the problems. */
export type CommandLine = {
  readonly values: ReadonlyMap<string, string>;
  readonly problems: readonly Problem[];
  readonly warnings: readonly Wording[];
};

/**
 * Parses `--name value` and `--name=value`. As in etcd, one dash is enough, and the last value of a flag wins. `names`
 * lists the known options. `switches` lists the boolean options, which need no value. etcd's flags are accepted as
 * well.
 */
export function readCommandLine(
  flags: readonly string[],
  names: readonly string[],
  switches: readonly string[],
): CommandLine {
  const values = new Map<string, string>();
  const problems: Problem[] = [];
  const warnings: Wording[] = [];
  for (let position = 0; position < flags.length; position += 1) {
    const argument = flags[position] ?? '';
    const [, stated, assigned] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(argument) ?? [];
    if (stated === undefined) {
      problems.push({
        source: null,
        message: `"${argument}" is unexpected; options are written as --name n1`,
      });
      continue;
    }
    const etcdFlag = findEtcdFlag(stated);
    const stands = switches.includes(stated) || (etcdFlag !== null && isSwitch(etcdFlag));
    const next = flags[position + 1];
    // PEM begins with five dashes. As a value, it is refused without being quoted.
    const takesNext = assigned === undefined && !stands && next !== undefined && !/^--(?!-)/.test(next);
    if (takesNext) position += 1;
    const name = names.includes(stated) ? stated : etcdFlag?.name;
    if (name === undefined) {
      problems.push({
        source: null,
        message: advice`${{ kind: 'unknown-option', name: stated, nearest: nearestName(stated, names) }}`,
      });
      continue;
    }
    const value = assigned ?? (takesNext ? next : stands ? 'true' : undefined);
    if (value === undefined) {
      problems.push({ source: `--${name}`, message: 'has no value; write it as --NAME VALUE' });
    } else {
      if ((values.get(name) ?? value) !== value)
        warnings.push(advice`${flag(name)} is given twice; the last value counts`);
      values.set(name, value);
    }
  }
  return { values, problems, warnings };
}

/** The message for an unknown name, with the most similar known one. */
export function unknownName(
  name: string,
  nearest: string | null,
  write: (declaration: { readonly name: string }) => string,
): string {
  const hint =
    nearest === null
      ? 'see quorate serve --help for those that exist'
      : `did you mean ${write({ name: nearest })}?`;
  return `${name} is no option; ${hint}`;
}
