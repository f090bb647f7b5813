import { readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { decodeTextFile } from '@quorate/text';
import { diskErrorCode } from '@quorate/storage';
import { BucketError } from '../format/bucket.ts';
import { type Profile, parseProfile } from './aws-file.ts';

/** The credentials of S3. No message quotes them, or a line of their file. */
export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface KeySource {
  /** Where the keys come from, for messages. */
  readonly name: string;
  current(signal: AbortSignal | undefined): Promise<S3Keys>;
  /** The server has refused a request with these keys. Resolves with whether `current` has others for a retry. */
  replace(refused: S3Keys, s3Code: string): Promise<boolean>;
}

/** The value of a variable, unless it is unset or empty. */
export type Variables = (name: string) => string | undefined;

const fileMaxBytes = 1024 * 1024;

export function keysOfEnvironment(variable: Variables): KeySource | null {
  if ((variable('AWS_ACCESS_KEY_ID') ?? variable('AWS_SECRET_ACCESS_KEY')) === undefined) return null;
  const keys = keysOf('the environment', (name) => variable(name.toUpperCase()), 'upper');
  return {
    name: 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    current: async () => keys,
    replace: async () => false,
  };
}

/** Reads a credentials file. Its keys are read again after a refusal, because they may have been replaced. */
export async function openCredentialsFile(
  path: string,
  wanted: string | undefined,
): Promise<{ source: string; profile: Profile; keySource: KeySource }> {
  const source = `the credentials file ${path}`;
  const { text, isRegular } = await readSettingsFile('credentials file', path);
  const profile = parseProfile(text, source, wanted);
  let keys = keysOfProfile(profile, source);
  const replace = async (refused: S3Keys): Promise<boolean> => {
    // A pipe can be read only once.
    if (!isRegular) return false;
    const fresh = parseProfile((await readSettingsFile('credentials file', path)).text, source, wanted);
    const freshKeys = keysOfProfile(fresh, source);
    if (['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'].some((name) => fresh.get(name) !== profile.get(name))) {
      throw denied(`${source} names another endpoint now; restart to use it`);
    }
    keys = freshKeys;
    return JSON.stringify(keys) !== JSON.stringify(refused);
  };
  return { source, profile, keySource: { name: path, current: async () => keys, replace } };
}

const explanations: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EACCES: 'the user of this process has no permission',
  EISDIR: 'it is a directory',
};

/** Reads a small file of text. As in AWS's tools, a leading `~/` means the home directory. Fails with `denied`. */
export async function readSettingsFile(
  what: string,
  path: string,
): Promise<{ text: string; isRegular: boolean }> {
  try {
    const file = path.startsWith('~/') ? join(homedir(), path.slice(2)) : path;
    const stats = await stat(file);
    if (stats.size > fileMaxBytes || stats.isCharacterDevice()) {
      throw denied(`the ${what} ${path} is no small file of text; check the path`);
    }
    const text = decodeTextFile(await readFile(file), {
      refuse: (problem) => denied(`the ${what} ${path} ${problem}`),
      allowsInvalidBytes: true,
    });
    return { text, isRegular: stats.isFile() };
  } catch (error) {
    const code = diskErrorCode(error);
    if (code === null || error instanceof BucketError) throw error;
    throw denied(`the ${what} ${path} cannot be read: ${explanations[code] ?? code}`);
  }
}

export function keysOfProfile(profile: Profile, source: string): S3Keys {
  return keysOf(source, (name) => profile.get(name.toUpperCase()), 'lower');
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
