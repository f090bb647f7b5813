import { flag, type Wording } from '@quorate/text';
import type { ConfigurationFile } from './configuration-file.ts';
import { findEtcdFlag } from './etcd-flags.ts';
import { environmentVariableOf, etcdVariableOf, flagOf } from './option.ts';
import { configFileOption } from './options.ts';
import type { ValueType } from './value-type.ts';

/** The values from all sources. */
export type GivenValues = {
  readonly flags: ReadonlyMap<string, string>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly file: ConfigurationFile;
};

/** One value for an option, as it was written. `source` names its location in messages. */
export type GivenValue = { readonly source: string } & (
  | { readonly kind: 'flag' | 'variable' | 'etcd-variable'; readonly written: string }
  | { readonly kind: 'file'; readonly written: unknown }
);

/** The value of an option or an etcd flag, from the source with the highest precedence. Null if no source sets it. */
export function findValue(name: string, { flags, environment, file }: GivenValues): GivenValue | null {
  const written = flags.get(name);
  if (written !== undefined) return { kind: 'flag', source: flagOf({ name }), written };
  const variable = environmentVariableOf({ name });
  const value = environment[variable];
  if (value !== undefined) return { kind: 'variable', source: variable, written: value };
  return etcdVariable(name, environment) ?? fileValue(name, file);
}

export function fileValue(name: string, file: ConfigurationFile): GivenValue | null {
  const entry = file.values.get(name);
  return entry === undefined ? null : { kind: 'file', source: entry.source, written: entry.value };
}

/** The source of the value of an option, as a part of a message. */
export function placeOf({ name }: { readonly name: string }, given: GivenValue): Wording {
  return given.kind === 'flag' ? flag(name) : given.source;
}

/** Throws `MalformedValue`. */
export function readValue<T>(given: GivenValue, type: ValueType<T>): T {
  return given.kind === 'file' ? type.parseFileValue(given.written) : type.parseText(given.written);
}

export function isEmpty({ written }: GivenValue): boolean {
  return written === '' || (Array.isArray(written) && written.length === 0);
}

/** Reads an option from its `ETCD_` variable. As in etcd, an empty variable counts as unset. */
function etcdVariable(name: string, environment: GivenValues['environment']): GivenValue | null {
  if (findEtcdFlag(name) === null && name !== configFileOption.name) return null;
  for (const source of [name, `experimental-${name}`].map(etcdVariableOf)) {
    const written = environment[source];
    if (written !== undefined && written !== '') return { kind: 'etcd-variable', source, written };
  }
  return null;
}
