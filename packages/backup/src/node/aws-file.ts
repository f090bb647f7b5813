import { notUtf8 } from '@quorate/text';
import { BucketError } from '../format/bucket.ts';

/** The settings of one profile, under the names of their variables: `region` is `AWS_REGION`. */
export type Profile = ReadonlyMap<string, string>;

type Sections = Map<string, Map<string, string>>;

/** What other tools, and the options of a member, call a setting. */
const aliases: readonly (readonly [RegExp, string])[] = [
  [/^(?:s3_endpoint(?:_url)?|endpoint|host_base)$/, 'endpoint_url_s3'],
  [/^sts_endpoint_url$/, 'endpoint_url_sts'],
  [/^(?:s3_region|region_name)$/, 'region'],
  [/^(?:s3_addressing|addressing_style)$/, 's3_addressing_style'],
  [/^security_token$/, 'session_token'],
  [/^ca_file$/, 'ca_bundle'],
];

/** The names that can bear on a backup. A file of variables may have others, for other programs. */
const relevant =
  /^(?:access_key_id|secret_access_key|session_token|(?:default_)?region|ca_bundle|services|key_file|retention|url|(?:https?|all|no)_proxy|(?:s3|role|sso|credential|container|web_identity)_\w+|\w*endpoint\w*)$/;

/**
 * Reads AWS's file of credentials or of configuration, a file of variables, or the CSV file that AWS's console offers with a new
 * key. Without `wanted` it takes the profile `default`, or else the only one with keys. No message quotes a value.
 */
export function parseProfile(
  text: string,
  source: string,
  wanted: string | undefined,
  kind: 'credentials' | 'configuration' = 'credentials',
): Profile {
  // The other profiles of a configuration may be for other programs, so their mistakes must not stop a backup.
  const matters = (section: string): boolean =>
    kind === 'credentials' || ['', wanted ?? 'default'].includes(section) || section.startsWith('services ');
  const sections = parseCsv(text, source) ?? parseSections(text, source, matters);
  const chosen = kind === 'credentials' ? chooseProfile(sections, source, wanted) : (wanted ?? 'default');
  const own = sections.get(chosen);
  // Keys of different profiles must not mix.
  const shared = [...(sections.get('') ?? [])].filter(([name]) => !/ACCESS_KEY|SESSION_TOKEN/.test(name));
  const services = sections.get(`services ${own?.get('AWS_SERVICES')}`);
  const profile = new Map([...shared, ...(own ?? []), ...(services ?? [])]);
  if (services !== undefined) profile.delete('AWS_SERVICES');
  return profile;
}

function chooseProfile(sections: Sections, source: string, wanted: string | undefined): string {
  const usable = [...sections]
    .filter(([, settings]) => [...settings.keys()].some((name) => /ACCESS_KEY/.test(name)))
    .map(([name]) => name);
  const named = usable.filter((name) => name !== '');
  if (named.length === 0) return usable[0] ?? wanted ?? 'default';
  const only = named.length === 1 ? named[0] : undefined;
  const chosen = wanted ?? ['default', ''].find((name) => usable.includes(name)) ?? only;
  if (chosen !== undefined && usable.includes(chosen)) return chosen;
  throw denied(
    `${source} has no keys for the profile ${wanted ?? 'default'}; set AWS_PROFILE to one of: ${named.join(', ')}`,
  );
}

/** Lines before the first heading belong to the section with the empty name. */
function parseSections(text: string, source: string, matters: (section: string) => boolean): Sections {
  const sections: Sections = new Map();
  let section = '';
  // AWS indents the settings for one service below a line such as `s3 =`.
  let parent = { prefix: '', indent: Infinity };
  for (const [index, whole] of text.split('\n').entries()) {
    const line = whole.replace(/(?:^|\s)[#;].*/, '').trim();
    if (line === '') continue;
    const indent = whole.search(/\S/);
    if (indent <= parent.indent) parent = { prefix: '', indent: Infinity };
    if (line.startsWith('[')) {
      section = sectionOf(whole.trim(), `line ${index + 1} of ${source}`);
      continue;
    }
    if (!matters(section)) continue;
    const assignment = line.replace(/^(?:export\s+|set\s+|\$env:)/i, '');
    const [, written, rest = ''] = /^([\w.-]+)\s*[=:](.*)$/.exec(assignment) ?? [];
    if (written === undefined) {
      if (!/endpoint.*:\/\//i.test(line)) continue;
      throw denied(`${source} has an unreadable endpoint in line ${index + 1}; write endpoint_url = URL`);
    }
    const name = variableOf(/^aws_/i.test(written) ? written : parent.prefix + written);
    const value = unquoted(rest);
    if (value === '') parent = { prefix: `${written}_`, indent };
    if (name === null) continue;
    if (value.includes('\ufffd')) throw denied(`line ${index + 1} of ${source} ${notUtf8}`);
    const settings = sections.get(section) ?? new Map<string, string>();
    // Of other settings the last counts, as in a shell.
    if (/ACCESS_KEY|SESSION_TOKEN|^AWS_ENDPOINT_URL/.test(name) && (settings.get(name) ?? value) !== value) {
      throw denied(`${source} has a second ${written} in line ${index + 1}; remove one of them`);
    }
    sections.set(section, settings.set(name, value));
  }
  return sections;
}

/**
 * Reads a heading as botocore does: text behind the bracket does not count, the name after `profile` or `services` is
 * quoted as in a shell, and `[DEFAULT]` holds for all profiles. A setting or a shell's `[ -f x ] && …` is no such text.
 */
function sectionOf(line: string, place: string): string {
  const heading = /^\[(.*?)\](?:\s*[#;].*|[^\]=&|]*)$/s.exec(line)?.[1]?.trim() ?? '';
  const [, type, word] = /^(profile|services)\s+(.*)/.exec(heading) ?? [];
  const name = word?.replaceAll(/'(.*?)'|"(.*?)"|\\(.)/g, '$1$2$3') ?? heading;
  if (name === '')
    throw denied(`${place} begins with [ and is no heading; write [NAME] on a line of its own`);
  if (type === 'services') return `services ${name}`;
  return heading === 'DEFAULT' ? '' : name;
}

function variableOf(written: string): string | null {
  const bare = written
    .toLowerCase()
    .replaceAll(/\W/g, '_')
    .replace(/^(?:aws|(?:quorate_)?backup)_/, '');
  const name = aliases.find(([pattern]) => pattern.test(bare))?.[1] ?? bare;
  if (!relevant.test(name)) return null;
  if (['key_file', 'retention', 'url'].includes(name)) return written.toUpperCase();
  return (name.endsWith('_proxy') ? name : `aws_${name}`).toUpperCase();
}

function parseCsv(text: string, source: string): Sections | null {
  const lines = text.split('\n').map((line) => line.split(/[,;\t]/).map(unquoted));
  const headerAt = lines.findIndex((cells) => cells.some((cell) => /^access key id$/i.test(cell)));
  const titles = lines[headerAt];
  if (titles === undefined) return null;
  const [row = [], ...others] = lines
    .slice(headerAt + 1)
    .filter((cells) => cells.some((cell) => cell !== ''));
  if (others.length > 0)
    throw denied(`${source} has several rows below its header; keep only the one with the key`);
  if (row.length > titles.length) throw denied(`${source} has more values than titles; download it again`);
  const settings = titles
    .map(variableOf)
    .flatMap((name, column): [string, string][] => (name === null ? [] : [[name, row[column] ?? '']]));
  return new Map([['', new Map(settings)]]);
}

function unquoted(value: string): string {
  return value.trim().replace(/^(["'])(.*)\1$/, '$2');
}

function denied(message: string): BucketError {
  return new BucketError('denied', message);
}
