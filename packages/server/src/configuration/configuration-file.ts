import type { ConfigurationProblem } from './configuration-error.ts';
import { unknownName } from './command-line.ts';
import { etcdFileSections, type SectionKey } from './etcd-file-sections.ts';
import { findEtcdFlag } from './etcd-flags.ts';
import { nearestName } from './nearest-name.ts';
import { fileBoolean } from './spellings.ts';
import { anyText } from './value-type.ts';
import { YamlEntries, type YamlEntry } from './yaml-entries.ts';

/**
 * The parsed configuration file: the value and the place of each key, and the problems. Keys in sections of etcd's
 * files have the names of etcd's flags.
 */
export type ConfigurationFile = {
  readonly values: ReadonlyMap<string, { readonly source: string; readonly value: unknown }>;
  readonly problems: readonly ConfigurationProblem[];
  readonly warnings?: readonly string[];
};

/** The largest configuration file in bytes. */
export const configurationFileMaxBytes = 1024 * 1024;

/**
 * Reads YAML or JSON. `path` is for messages only. `names` are the known keys. An unknown key is a problem, because a
 * misspelt option that is ignored is noticed too late.
 */
export function readConfigurationFile(
  path: string,
  content: string,
  names: readonly string[],
): ConfigurationFile {
  const values = new Map<string, { source: string; value: unknown }>();
  const yaml = new YamlEntries(path, content);
  const problems = [...yaml.problems];
  const warnings = [...yaml.warnings];
  const file = { values, problems, warnings };
  if (problems.length > 0 || yaml.valueOf(yaml.root) === null) return file;
  const entries = yaml.entriesOf(yaml.root);
  if (entries === null) {
    problems.push({ source: path, message: 'must be a map from option to value, such as "name: n1"' });
    return file;
  }
  const read = (
    { key, place, node }: YamlEntry,
    meaning: SectionKey | undefined,
    known: readonly string[],
  ): void => {
    if (meaning === undefined) {
      problems.push({
        source: place,
        message: unknownName(key, nearestName(key, known), ({ name }) => name),
      });
      return;
    }
    const source = `${place}, ${key}`;
    const value = yaml.valueOf(node);
    if (value instanceof Map && value.size !== yaml.entriesOf(node)?.length) {
      problems.push({ source, message: 'has a name twice; give each name once' });
    } else if (typeof meaning === 'string') {
      if (value !== null) values.set(meaning, { source, value });
    } else if (saysSomething(value)) {
      if ('unused' in meaning) warnings.push(`${source} changes nothing: ${meaning.unused}`);
      else problems.push({ source, message: `is not supported: ${meaning.refused}` });
    }
  };
  for (const [key, entry] of byKey(entries, warnings)) {
    const section = etcdFileSections.get(key);
    const inner = yaml.entriesOf(entry.node);
    if (section !== undefined && inner !== null) {
      for (const [name, each] of byKey(inner, warnings)) read(each, section.get(name), [...section.keys()]);
    } else if (section === undefined || yaml.valueOf(entry.node) !== null) {
      read(entry, names.includes(key) ? key : findEtcdFlag(key)?.name, names);
    }
  }
  return file;
}

/** Like in etcd, the case of a key does not matter, and the last of two equal keys counts. */
function byKey(entries: readonly YamlEntry[], warnings: string[]): ReadonlyMap<string, YamlEntry> {
  const found = new Map<string, YamlEntry>();
  for (const entry of entries) {
    const key = entry.key.toLowerCase();
    const earlier = found.get(key);
    if (earlier !== undefined)
      warnings.push(`${entry.place}, ${entry.key} overrides ${earlier.place}; give it once`);
    found.set(key, entry);
  }
  return found;
}

function saysSomething(value: unknown): boolean {
  const text = anyText.parseFileValue(value);
  return text !== '' && fileBoolean(text) !== false;
}
