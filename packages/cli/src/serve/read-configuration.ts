import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseConfiguration, type ParsedConfiguration } from '@quorate/server/configuration';
import type { Context } from '../context.ts';

/** The configuration of a member, from flags, variables and its file. Throws a ConfigurationError. */
export function readConfiguration(
  flags: readonly string[],
  context: Context,
  { isForAnyMember = false, isForRestore = false } = {},
): ParsedConfiguration {
  return parseConfiguration({
    isForAnyMember,
    isForRestore,
    flags,
    environment: context.environment,
    readFile: (path) => readFileSync(resolve(context.directory, path)),
    hasData: (dataDir) => existsSync(resolve(dataDir, 'identity.json')),
  });
}

/** The options among `keys` that commander has found, as flags again. */
export function flagsOf<Key extends string>(
  options: { readonly [Each in NoInfer<Key>]?: string },
  keys: readonly Key[],
): readonly string[] {
  return keys.flatMap((key) =>
    options[key] === undefined ? [] : `--${key.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}=${options[key]}`,
  );
}
