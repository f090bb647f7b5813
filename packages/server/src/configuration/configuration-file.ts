import type { ConfigurationProblem } from './configuration-error.ts';
import { nearestName, notUtf8 } from '@quorate/text';
import { unknownName } from './command-line.ts';
import { etcdFileSections, type SectionKey } from './etcd-file-sections.ts';
import { findEtcdFlag } from './etcd-flags.ts';
import { findJsonComment } from './json-comment.ts';
import { fileBoolean } from './spellings.ts';
import { isUnsafeToIgnore } from './unknown-key.ts';
import { anyText } from './value-type.ts';
import { YamlEntries, type YamlEntry } from './yaml-entries.ts';

/**
 * The parsed configuration file: the value and the location of each key, and the problems. Keys in sections of etcd's
 * files have the names of etcd's flags.
 */
export type ConfigurationFile = {
  readonly values: ReadonlyMap<string, { readonly source: string; readonly value: unknown }>;
  readonly problems: readonly ConfigurationProblem[];
  readonly warnings?: readonly string[];
  /** Probable causes of other problems. If there is no other problem, these are reported only as warnings. */
  readonly causes?: readonly ConfigurationProblem[];
};

/** The largest configuration file in bytes. */
export const configurationFileMaxBytes = 1024 * 1024;

/**
 * Parses YAML or JSON. `path` is for messages only. `names` are the known keys. U+FFFD in `content`
 * stands for bytes that could not be decoded, which is harmless only in comments. If a `//` comment breaks the syntax,
 * only that comment is reported, because the parser would report every following line.
 */
export function readConfigurationFile(
  path: string,
  content: string,
  names: readonly string[],
): ConfigurationFile {
  const values = new Map<string, { source: string; value: unknown }>();
  const yaml = new YamlEntries(path, content);
  const isLossy = content.includes('\ufffd');
  const causes = findJsonComment(path, content);
  if (yaml.problems.length > 0) return { values, problems: causes.length > 0 ? causes : yaml.problems };
  const problems: ConfigurationProblem[] = [];
  const warnings = [...causes.map(({ source, message }) => `${source} ${message}`), ...yaml.warnings];
  const file = { values, problems, warnings, causes };
  if (yaml.valueOf(yaml.root) === null) return { ...file, warnings: [...warnings, `${path} has no options`] };
  const entries = yaml.entriesOf(yaml.root);
  if (entries === null) {
    problems.push({ source: path, message: 'must be a map from option to value, such as "name: n1"' });
    return file;
  }
  const unknown = ({ key, place, node }: YamlEntry, known: readonly string[], section: string): void => {
    const nearest = nearestName(key, known);
    const message = unknownName(key, nearest, ({ name }) => name);
    const below = yaml.entriesOf(node)?.map((entry) => entry.key) ?? [];
    // A key that defines a YAML anchor takes effect at its aliases, so its own name and content are not judged.
    const words = key !== '<<' && yaml.isAliased(node) ? [section] : [section, key, ...below];
    if (isUnsafeToIgnore(nearest, words) && (below.length > 0 || saysSomething(yaml.valueOf(node)))) {
      problems.push({ source: place, message });
    } else {
      warnings.push(`${place} is ignored: ${message}`);
    }
  };
  const read = ({ key, place, node }: YamlEntry, meaning: SectionKey): void => {
    const source = `${place}, ${key}`;
    const value = yaml.valueOf(node);
    if (isLossy && anyText.parseFileValue(value).includes('\ufffd')) {
      problems.push({ source, message: notUtf8 });
    } else if (value instanceof Map && value.size !== yaml.entriesOf(node)?.length) {
      problems.push({ source, message: 'has a name twice; give each name once' });
    } else if (typeof meaning === 'string') {
      if (value !== null || warnsIfEmpty(meaning)) values.set(meaning, { source, value });
    } else if (saysSomething(value)) {
      warnings.push(`${source} changes nothing: ${meaning.unused}`);
    }
  };
  const take = (
    entry: YamlEntry,
    meaning: SectionKey | undefined,
    known: readonly string[],
    section = '',
  ) => {
    if (meaning !== undefined) read(entry, meaning);
    else if (isLossy && entry.key.includes('\ufffd'))
      problems.push({ source: entry.place, message: notUtf8 });
    else unknown(entry, known, section);
  };
  const topNames = [...names, ...etcdFileSections.keys()];
  for (const [key, entry] of byKey(entries, warnings)) {
    const section = etcdFileSections.get(key);
    const inner = yaml.entriesOf(entry.node);
    if (section === undefined) {
      take(entry, names.includes(key) ? key : findEtcdFlag(key)?.name, topNames);
    } else if (inner !== null) {
      for (const [name, each] of byKey(inner, warnings))
        take(each, section.get(name), [...section.keys()], key);
    } else if (yaml.valueOf(entry.node) !== null) {
      problems.push({ source: `${entry.place}, ${entry.key}`, message: 'must be a map from key to value' });
    }
  }
  return file;
}

/** Whether an empty value of this option gets a warning, because falling back to the default may lose data. */
export function warnsIfEmpty(name: string): boolean {
  return name === 'data-dir' || name.startsWith('backup-');
}

/** As in etcd, keys are case-insensitive, and the last of two equal keys wins. */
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

/** Whether ignoring a value could make a difference: it is neither empty nor false. */
export function saysSomething(value: unknown): boolean {
  const text = anyText.parseFileValue(value);
  return text !== '' && fileBoolean(text) !== false;
}
