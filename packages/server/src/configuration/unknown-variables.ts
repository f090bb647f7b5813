import { nearestName } from '@quorate/text';
import { unknownName } from './command-line.ts';
import type { Problem } from './configuration-error.ts';
import { saysSomething } from './configuration-file.ts';
import { etcdFlags } from './etcd-flags.ts';
import type { GivenValues } from './given-values.ts';
import { environmentVariableOf } from './option.ts';
import { configFileOption, options } from './options.ts';
import { isUnsafeToIgnore } from './unknown-key.ts';
import { resemblesKeyVariable, serviceVariable } from './unsafe-backup.ts';

const prefix = 'QUORATE_';
const names = [...Object.values(options), configFileOption].map(({ name }) => name);
const known = new Set([...Object.values(options), configFileOption, ...etcdFlags].map(environmentVariableOf));

/** The variables of client commands, of the commands that `lock` and `watch` run, and of the project's tests. */
const otherVariable = /^QUORATE_(CACERT|CERT|KEY|USER|PASSWORD|(LOCK|WATCH|TEST)_\w+|KEEP_TEST_DATA)$/;

/**
 * Refuses a `QUORATE_` variable that is no option, if the configuration file would refuse it as a key. Warns about any
 * other that resembles an option.
 */
export function unknownVariables(environment: GivenValues['environment']): {
  readonly problems: readonly Problem[];
  readonly warnings: readonly string[];
} {
  const problems: Problem[] = [];
  const warnings: string[] = [];
  for (const [variable, value] of Object.entries(environment)) {
    if (value === undefined || !variable.startsWith(prefix) || known.has(variable)) continue;
    if (serviceVariable.test(variable) || otherVariable.test(variable)) continue;
    const key = variable.slice(prefix.length).toLowerCase().replaceAll('_', '-');
    const nearest = resemblesKeyVariable(variable) ? options.backupKeyFile.name : nearestName(key, names);
    const message = unknownName(variable, nearest, environmentVariableOf);
    const isUnsafe = nearest === configFileOption.name || isUnsafeToIgnore(nearest, [key]);
    if (isUnsafe && saysSomething(value)) problems.push({ source: null, message });
    else if (nearest !== null) warnings.push(message);
  }
  return { problems, warnings };
}
