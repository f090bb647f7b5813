import { readFile, stat } from 'node:fs/promises';
import { decodeTextFile } from '@quorate/protocol/internal';
import { diskErrorCode } from '@quorate/storage/internal';
import { BucketError } from '../format/bucket.ts';

/** The credentials of S3. No message quotes them, or a line of their file. */
export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface KeySource {
  /** Where the keys come from, for messages. */
  readonly name: string;
  readonly keys: S3Keys;
  /** Reads the keys again, because they may have been replaced. */
  reload(): Promise<S3Keys>;
}

const fileMaxBytes = 1024 * 1024;

/** Keys come from the given file, from the variables, or from the file that a variable names, and from nowhere else. */
export async function openKeys(
  file: string | undefined,
  variable: (name: string) => string | undefined,
): Promise<KeySource> {
  if (
    file === undefined &&
    (variable('AWS_ACCESS_KEY_ID') ?? variable('AWS_SECRET_ACCESS_KEY')) !== undefined
  ) {
    const keys = keysOf('the environment', (name) => variable(name.toUpperCase()), 'upper');
    return { name: 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY', keys, reload: async () => keys };
  }
  const path = file ?? variable('AWS_SHARED_CREDENTIALS_FILE');
  if (path === undefined) {
    throw denied(
      'S3 needs credentials; give --backup-credentials-file, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    );
  }
  const load = async (): Promise<S3Keys> => {
    const { text } = await readSettingsFile('credentials file', path);
    return parseKeys(text, `the credentials file ${path}`, variable('AWS_PROFILE'));
  };
  const { text, isRegular } = await readSettingsFile('credentials file', path);
  const keys = parseKeys(text, `the credentials file ${path}`, variable('AWS_PROFILE'));
  // A pipe can be read only once.
  return { name: path, keys, reload: isRegular ? load : async () => keys };
}

const explanations: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EACCES: 'the user of this process has no permission',
  EISDIR: 'it is a directory',
};

/** Reads a small file of text. Fails with `denied`. */
export async function readSettingsFile(
  what: string,
  path: string,
): Promise<{ text: string; isRegular: boolean }> {
  try {
    const stats = await stat(path);
    if (stats.size > fileMaxBytes || stats.isCharacterDevice()) {
      throw denied(`the ${what} ${path} is no small file of text; check the path`);
    }
    return { text: decodeTextFile(await readFile(path)).text, isRegular: stats.isFile() };
  } catch (error) {
    const code = diskErrorCode(error);
    if (code === null || error instanceof BucketError) throw error;
    throw denied(`the ${what} ${path} cannot be read: ${explanations[code] ?? code}`);
  }
}

/**
 * Reads AWS's file of credentials, a file of variables, or the CSV file that AWS's console offers with a new key.
 * Without `profile` it takes `default`, or else the only profile.
 */
export function parseKeys(text: string, source: string, profile: string | undefined): S3Keys {
  const profiles = parseCsv(text, source) ?? parseProfiles(text, source);
  const named = [...profiles.keys()].filter((name) => name !== '');
  const fallback =
    ['default', ''].find((name) => profiles.has(name)) ?? (named.length === 1 ? named[0] : undefined);
  const chosen = named.length === 0 ? '' : (profile ?? fallback);
  const settings = chosen === undefined ? undefined : profiles.get(chosen);
  if (settings === undefined && named.length > 0) {
    throw denied(
      `${source} has no keys for the profile ${profile ?? 'default'}; set AWS_PROFILE to one of: ${named.join(', ')}`,
    );
  }
  return keysOf(source, (name) => settings?.get(name), 'lower');
}

type Profiles = Map<string, Map<string, string>>;

const settingNames = ['aws_access_key_id', 'aws_secret_access_key', 'aws_session_token'];

/** The profiles that have keys. Lines before the first heading belong to the profile with the empty name. */
function parseProfiles(text: string, source: string): Profiles {
  const profiles: Profiles = new Map();
  let profile = '';
  for (const [index, whole] of text.split('\n').entries()) {
    const line = whole.replace(/(?:^|\s)[#;].*/, '').trim();
    if (line.startsWith('[') && line.endsWith(']')) {
      profile = line
        .slice(1, -1)
        .trim()
        .replace(/^profile\s/, '')
        .trim();
      continue;
    }
    const separator = line.replace(/^\$env:/i, '$env ').search(/[=:]/);
    const name = line
      .slice(0, Math.max(separator, 0))
      .toLowerCase()
      .replace(/^(?:export\s|set\s|\$env:)/, '')
      .trim();
    if (!settingNames.includes(name)) continue;
    const value = unquoted(line.slice(separator + 1));
    const settings = profiles.get(profile) ?? new Map<string, string>();
    if ((settings.get(name) ?? value) !== value) {
      throw denied(`${source} has a second ${name} in line ${index + 1}; remove one of them`);
    }
    profiles.set(profile, settings.set(name, value));
  }
  return profiles;
}

function parseCsv(text: string, source: string): Profiles | null {
  const lines = text.split('\n').map((line) => line.split(/[,;\t]/).map(unquoted));
  const headerAt = lines.findIndex((cells) => cells.some((cell) => /^access key id$/i.test(cell)));
  if (headerAt === -1) return null;
  const [row = [], ...others] = lines
    .slice(headerAt + 1)
    .filter((cells) => cells.some((cell) => cell !== ''));
  if (others.length > 0)
    throw denied(`${source} has several rows below its header; keep only the one with the key`);
  if (row.length > (lines[headerAt]?.length ?? 0))
    throw denied(`${source} has more values than titles; download it again`);
  const settings = (lines[headerAt] ?? []).map((title, column): [string, string] => [
    `aws_${title.toLowerCase().replaceAll(' ', '_')}`,
    row[column] ?? '',
  ]);
  return new Map([['', new Map(settings)]]);
}

function unquoted(value: string): string {
  return value.trim().replace(/^(["'])(.*)\1$/, '$2');
}

function keysOf(
  source: string,
  setting: (name: string) => string | undefined,
  spelling: 'upper' | 'lower',
): S3Keys {
  const spelled = (name: string): string => (spelling === 'upper' ? name.toUpperCase() : name);
  const optional = (name: string): string => {
    const value = setting(name) ?? '';
    if (/^[ -~]*$/.test(value)) return value;
    throw denied(
      `${source} has a character in ${spelled(name)} that is not printable ASCII; copy the value again`,
    );
  };
  const required = (name: string): string => {
    if (optional(name) !== '') return optional(name);
    throw denied(`${source} has no ${spelled(name)}; give it as ${spelled(name)}=VALUE`);
  };
  const keys = {
    accessKeyId: required('aws_access_key_id'),
    secretAccessKey: required('aws_secret_access_key'),
  };
  const sessionToken = optional('aws_session_token');
  return sessionToken === '' ? keys : { ...keys, sessionToken };
}

function denied(message: string): BucketError {
  return new BucketError('denied', message);
}
